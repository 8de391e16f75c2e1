import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RebalanceMove } from '../../src/admin/plan_rebalance.ts';
import { rebalancePreview } from '../../src/console/move_views.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { Pacer } from '../../src/model/pacer.ts';
import { realPorts } from '../support/real_broker.ts';

test('a preview lists 20,000 visible moves, counts all, and lets other work run', async context => {
  const moves = Array.from(
    { length: 50_000 },
    (_, at): RebalanceMove => ({
      topic: at % 2 === 0 ? 'secret' : 'orders',
      partition: asPartitionIndex(at),
      before: [1],
      replicas: [2],
      reason: 'share',
      copiedBytes: 1,
    }),
  );
  const plan = { brokers: [], moves, copiedBytes: 50_000, unsettled: 0, belowMinIsr: 0, concurrentMoves: 10 };
  const pacer = new Pacer(realPorts.clock, { workMs: 0 });
  const rest = context.mock.method(pacer, 'rest', async () => {});
  const preview = await rebalancePreview(plan, { isVisible: topic => topic === 'orders', pacer });
  assert.deepEqual([preview.moves.length, preview.total, preview.bytes], [20_000, 50_000, '50000']);
  assert.ok(preview.moves.every(({ topic }) => topic === 'orders'));
  assert.ok(rest.mock.callCount() > 0);
});
