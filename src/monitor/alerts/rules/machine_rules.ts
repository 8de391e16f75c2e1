import type { BrokerParts } from '../../../broker/broker_parts.ts';
import { counted } from '../../../model/counted.ts';
import { isInternalTopic } from '../../../model/topic_name.ts';
import type { Rule } from './rule.ts';

/** The input of the rules about a machine's clock and full disks. */
export interface MachineView {
  /** Undefined unless there is evidence against the clock. */
  readonly clock: { readonly hasJumped: boolean; readonly aheadMs: number | undefined } | undefined;
  readonly fullDirectories: readonly {
    readonly path: string;
    readonly lacksInodes?: boolean;
    /** The number of its partitions that take no records, because too few other replicas have room. */
    readonly refusingCount: number;
  }[];
}

export function machineView(parts: BrokerParts): MachineView {
  const { directories, guardedClock: clock } = parts;
  return {
    clock:
      clock?.isSuspect === true ? { hasJumped: clock.state === 'jumped', aheadMs: clock.aheadMs } : undefined,
    fullDirectories: directories.space
      .describe()
      .filter(({ isFull }) => isFull)
      .map(({ directoryId, lacksInodes, path }) => ({
        path,
        lacksInodes,
        refusingCount: countRefusing(parts, directoryId),
      })),
  };
}

function countRefusing({ directories, replicas }: BrokerParts, directoryId: string | undefined): number {
  let count = 0;
  for (const partition of replicas.partitions()) {
    const { isLeader, log, topic } = partition;
    if (log === undefined || isInternalTopic(topic) || directories.directoryIdOf(log) !== directoryId)
      continue;
    if (isLeader || partition.fullFollowerFailure() !== undefined) count++;
  }
  return count;
}

export const MACHINE_RULES: readonly Rule<{ readonly nodeId: number; readonly machine?: MachineView }>[] = [
  {
    name: 'DiskFull',
    setting: 'disk.full',
    health: 'yellow',
    find: ({ machine, nodeId }) =>
      (machine?.fullDirectories ?? []).map(({ lacksInodes, path, refusingCount }) => ({
        labels: { broker: String(nodeId), logDirectory: path },
        value: refusingCount,
        health: refusingCount > 0 ? 'red' : 'yellow',
        summary: `The disk of ${path} on node ${nodeId} ${lacksInodes === true ? 'has no inodes left' : 'is full'}${refusingCount > 0 ? `, so producers can't write to ${counted(refusingCount, 'partition')}` : ' and takes no new records'}. Delete topics, lower their retention or enlarge the disk.`,
        command: `odradek logdirs --broker ${nodeId}`,
      })),
  },
  {
    name: 'ClockInDoubt',
    setting: 'clock.in.doubt',
    health: 'yellow',
    find: ({ machine, nodeId }) =>
      machine?.clock === undefined
        ? []
        : [
            {
              labels: { broker: String(nodeId) },
              value: Math.round((machine.clock.aheadMs ?? 0) / 1000),
              summary: `The clock of node ${nodeId} ${describeClock(machine.clock)}, so the node has paused time-based retention and expiry. Check the date and the time service of its machine.`,
              command: `odradek broker describe ${nodeId}`,
            },
          ],
  },
];

const UNITS = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
] as const;

function describeClock({ aheadMs, hasJumped }: NonNullable<MachineView['clock']>): string {
  if (aheadMs === undefined && hasJumped) return 'has been in doubt since before the node restarted';
  if (aheadMs === undefined) return 'differs from those of other nodes, and no majority agrees on the time';
  const [unit, unitMs] = UNITS.find(([, ms]) => Math.abs(aheadMs) >= 2 * ms) ?? ['second', 1000];
  const amount = counted(Math.round(Math.abs(aheadMs) / unitMs), unit);
  if (hasJumped) return `has jumped ${aheadMs > 0 ? 'forward' : 'back'} by ${amount}`;
  return `is ${amount} ${aheadMs > 0 ? 'ahead of' : 'behind'} the majority of the nodes`;
}
