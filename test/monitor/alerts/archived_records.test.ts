import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ARCHIVED_WINDOW_MS, ArchivedRecords } from '../../../src/monitor/alerts/groups/archived_records.ts';
import type { SharePartition } from '../../../src/share/partitions/share_partition.ts';
import { ShareTable } from '../../../src/share/partitions/share_table.ts';
import { SimulatedClock } from '../../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../../src/simulation/simulated_time.ts';

const RULES = { maxDeliveries: 2, maxLocks: 100, lockMs: 1_000, hasDeadLetters: false };

/** Delivers all records to a member that goes away each time. */
function fail(table: ShareTable, times: number): void {
  for (let count = 0; count < times; count++) {
    const batches = [{ first: 0n, last: 1n, isHidden: false }];
    const request = { batches, from: 0n, isExact: false, maxRecords: 10, memberId: 'm', nowMs: 0 };
    table.acquire(request, RULES);
    table.release('m', RULES);
  }
}

test('records are reported once their deliveries are used up, and for ten minutes', async () => {
  const time = new SimulatedTime();
  const archived = new ArchivedRecords(new SimulatedClock(time));
  const table = new ShareTable({ startOffset: 0n, stateBatches: [] }, 2n);
  const share = { groupId: 'mail', partition: { topic: 'orders' }, table } as unknown as SharePartition;
  const closed: SharePartition[] = [];
  const partitions = { all: () => (closed.length > 0 ? [] : [share]), takeExhausted: () => closed };
  fail(table, 1);
  assert.deepEqual(archived.look(partitions), []);
  // The last delivery is of each record alone.
  fail(table, 2);
  closed.push(share);
  const found = [{ group: 'mail', topic: 'orders', count: 2 }];
  const look = () => archived.look(partitions).map(({ count, group, topic }) => ({ group, topic, count }));
  assert.deepEqual(look(), found);
  await time.advance(ARCHIVED_WINDOW_MS);
  assert.deepEqual(look(), found);
  await time.advance(1);
  assert.deepEqual(look(), []);
});
