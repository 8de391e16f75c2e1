import type { MirrorReport } from '../../../messages/mirror/mirror_calls.ts';
import { counted, listed } from '../../../model/counted.ts';
import type { Finding } from '../alert.ts';
import type { Rule } from './rule.ts';

interface MirrorView {
  readonly nodeId: number;
  /** This broker's own reports. */
  readonly mirrors: readonly MirrorReport[];
}

/** A broker has at most one alert of a rule for each mirror. */
function eachMirror(
  find: (mirror: MirrorReport, threshold: number) => Pick<Finding, 'summary' | 'value'> | undefined,
): Rule<MirrorView>['find'] {
  return ({ mirrors, nodeId }, threshold) =>
    mirrors.flatMap(mirror => {
      const found = find(mirror, threshold);
      if (found === undefined) return [];
      return {
        ...found,
        labels: { broker: String(nodeId), mirror: mirror.name },
        command: `odradek mirror status ${mirror.name}`,
      };
    });
}

const partitionsOf = ({ topics }: MirrorReport) =>
  topics.flatMap(({ name, partitions }) =>
    partitions.map(report => ({ name: `${name}-${report.index}`, report })),
  );

export const MIRROR_RULES: readonly Rule<MirrorView>[] = [
  {
    name: 'MirrorStopped',
    setting: 'mirror.stopped',
    find: eachMirror(mirror => {
      const stopped = partitionsOf(mirror).filter(({ report }) => report.stopReason !== '');
      const [first] = stopped;
      return (
        first && {
          value: stopped.length,
          summary: `The mirror ${mirror.name} has stopped copying ${listed(
            stopped.map(({ name }) => name),
            3,
          )}. ${first.name}: ${first.report.problem}. To copy the stopped partitions from the source again, run "odradek mirror recopy ${mirror.name}". To keep the present copy instead, fail the topic over to this cluster.`,
        }
      );
    }),
  },
  {
    name: 'MirrorLag',
    setting: 'mirror.lag',
    find: eachMirror((mirror, threshold) => {
      const [worst] = partitionsOf(mirror)
        .filter(({ report }) => report.stopReason === '' && Number(report.lagMs) / 1000 > threshold)
        .sort((one, other) => Number(other.report.lagMs - one.report.lagMs));
      if (worst === undefined) return undefined;
      const value = Math.round(Number(worst.report.lagMs) / 1000);
      const why =
        mirror.state === 'paused'
          ? 'The mirror is paused'
          : worst.report.problem || 'Check the network link to the source and the throttle of the mirror';
      return {
        value,
        summary: `The mirror ${mirror.name} is ${counted(value, 'second')} behind in ${worst.name}: a failover now would lose the records that were written in that time. ${why}.`,
      };
    }),
  },
  {
    name: 'MirrorSyncFailing',
    setting: 'mirror.sync.failing',
    find: eachMirror(({ name, problems }) =>
      problems.length === 0
        ? undefined
        : {
            value: problems.length,
            summary: `The mirror ${name} cannot copy all topics, settings, offsets or ACLs. ${problems[0]}`,
          },
    ),
  },
];
