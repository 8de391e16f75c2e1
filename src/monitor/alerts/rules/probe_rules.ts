import { counted, listed } from '../../../model/counted.ts';
import type { ProbeView } from '../../evidence/path_probe.ts';
import type { Rule } from './rule.ts';

const NAMED_PARTITIONS = 3;

/** The rules about the path of a record on one node. */
export const PROBE_RULES: readonly Rule<ProbeView>[] = [
  {
    name: 'WritesStalled',
    setting: 'writes.stalled',
    health: 'red',
    find: ({ nodeId, stalled }) =>
      stalled.map(({ directory, partitions }) => {
        const cause =
          directory === undefined
            ? 'The broker does not have the log files open: check its disks.'
            : `Check the broker's disk at ${directory}, and the disks and network links of the followers.`;
        return {
          labels: { broker: String(nodeId), ...(directory !== undefined && { logDirectory: directory }) },
          value: partitions.length,
          summary: `Broker ${nodeId} can't commit records in ${counted(partitions.length, 'partition')} that it leads: ${listed(partitions, NAMED_PARTITIONS)}. ${cause}`,
          command: `odradek broker describe ${nodeId}`,
        };
      }),
  },
  {
    name: 'ProbeFailing',
    setting: 'probe.failing',
    health: 'yellow',
    find: ({ failures, nodeId }) =>
      failures.map(({ directory, problem }) => ({
        labels: { broker: String(nodeId), logDirectory: directory },
        value: 1,
        summary: `The probe of ${directory} on node ${nodeId} fails: ${problem}. Check the disk and the node's log.`,
        command: `odradek logdirs --broker ${nodeId}`,
      })),
  },
];
