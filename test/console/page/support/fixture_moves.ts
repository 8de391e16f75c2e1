import type { PlannedLoad, RebalancePreview, RunningMove } from '../../../../src/console/api/moves.ts';

const GIB = 2 ** 30;

export function runningMoves(topic: string): RunningMove[] {
  const move = { topic, before: [1, 2], replicas: [1, 3], bytes: String(2 * GIB) };
  return [
    { ...move, partition: 0, reason: 'spread', copiedBytes: String(GIB / 2) },
    { ...move, partition: 1, reason: null, copiedBytes: '0' },
  ];
}

export function rebalancePlan(topic: string): RebalancePreview {
  const load = (replicas: number): PlannedLoad => ({
    replicas,
    leaders: 24,
    sizeBytes: String(replicas * GIB),
    bytesPerSecond: replicas * 60_000,
  });
  const move = { topic, before: [1, 2], replicas: [3, 2], bytes: String(GIB) };
  return {
    brokers: [74, 72, 70].map((replicas, at) => ({
      id: at + 1,
      rack: `rack-${'abc'[at]}`,
      before: load(replicas),
      after: load(72),
    })),
    moves: [
      { ...move, partition: 2, reason: 'share' },
      { ...move, partition: 3, reason: 'traffic' },
    ],
    total: 2,
    bytes: String(2 * GIB),
    remarks: ['2 partitions cannot move now: replicas are out of sync, moving or of unknown size.'],
  };
}
