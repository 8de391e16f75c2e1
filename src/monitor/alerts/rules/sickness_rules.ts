import type { DirectoryWaits } from '../../../broker/impairments/disk_watch.ts';
import type { Impairment, Reason } from '../../../metadata/impairments.ts';
import { verdictOf, type Waits } from '../../../model/stalls.ts';
import type { Finding } from '../alert.ts';
import type { Rule } from './rule.ts';

export interface SicknessView {
  readonly nodeId: number;
  readonly diskWaits: readonly DirectoryWaits[];
  /** The impairments of all brokers. */
  readonly impairments: readonly Impairment[];
}

/** Full disks and wrong clocks have alerts of their own. */
const CAUSES: Partial<Record<Reason, string>> = {
  'disk-stalled': 'stalled',
  'disk-slow': 'was far slower than those of other brokers',
  'link-slow': 'delayed replication from the partition leaders',
  unreachable: 'does not let other brokers reach it: check firewalls, its advertised listeners and the MTU',
};

/** The rules about slow disks and links. */
export const SICKNESS_RULES: readonly Rule<SicknessView>[] = [
  {
    name: 'DiskStalled',
    setting: 'disk.stalled',
    health: 'yellow',
    find: view => disks(view, 'stalled', 'oldestMs', 'has not completed an fsync or read for'),
  },
  {
    name: 'DiskSlow',
    setting: 'disk.slow',
    health: 'yellow',
    find: view => disks(view, 'slow', 'sustainedMs', 'is slow: its fsyncs or reads take at least'),
  },
  {
    name: 'BrokerDemoted',
    setting: 'broker.demoted',
    health: 'yellow',
    find: ({ diskWaits, impairments, nodeId }) =>
      impairments.flatMap(({ brokerId, directory, reason }) => {
        if (brokerId !== nodeId || CAUSES[reason] === undefined) return [];
        const path = diskWaits.find(({ id }) => id === directory)?.path;
        const part = path === undefined ? 'its network link' : `the disk of ${path}`;
        return {
          labels: {
            broker: String(nodeId),
            ...(path !== undefined && { logDirectory: path }),
            ...(reason === 'unreachable' && { reason }),
          },
          value: 1,
          summary: `Broker ${nodeId} is demoted because ${part} ${CAUSES[reason]}. Other replicas take over as leaders where they can. The demotion ends by itself once the problem has stayed away for a probation period.`,
          command: `odradek broker describe ${nodeId}`,
        };
      }),
  },
];

function disks(
  { diskWaits, nodeId }: SicknessView,
  verdict: ReturnType<typeof verdictOf>,
  figure: keyof Waits,
  text: string,
): Finding[] {
  return diskWaits
    .filter(({ waits }) => verdictOf(waits) === verdict)
    .map(({ path, waits }) => ({
      labels: { broker: String(nodeId), logDirectory: path },
      value: waits[figure] / 1000,
      summary: `The disk of ${path} on node ${nodeId} ${text} ${(waits[figure] / 1000).toFixed(1)} s. Check the device, and what else uses it.`,
      command: `odradek broker describe ${nodeId}`,
    }));
}
