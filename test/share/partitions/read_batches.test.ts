import assert from 'node:assert/strict';
import { test } from 'node:test';
import { asOffset } from '../../../src/model/ids.ts';
import { buildBatch } from '../../../src/records/build_batch.ts';
import { CompressionType } from '../../../src/records/record_batch.ts';
import { readBatches } from '../../../src/share/partitions/read_batches.ts';
import { AcknowledgeType, ShareTable } from '../../../src/share/partitions/share_table.ts';

const RULES = { maxDeliveries: 3, maxLocks: 3, lockMs: 1_000, hasDeadLetters: false };
/** Compacted batches: the first offset, the last one, and those that still have records. */
const LOG = [
  [0n, 8_999n, [0n, 8_999n]],
  [9_000n, 11_999n, []],
  [15_000n, 19_999n, [15_010n, 15_011n, 15_012n, 15_013n, 15_015n, 17_000n]],
] as const;
const OFFSETS = LOG.flatMap(([, , offsets]) => offsets);
const END = 20_000n;

const batches = readBatches({
  abortedTransactions: [],
  chunks: LOG.map(([first, last, offsets]) => {
    const records = offsets.map(offset => ({
      offset: asOffset(offset),
      timestamp: 0n,
      key: null,
      value: null,
    }));
    const compression = first === 0n ? CompressionType.gzip : CompressionType.none;
    return buildBatch(records, { baseOffset: asOffset(first), lastOffset: asOffset(last), compression })
      .buffer;
  }),
});

/** Acquires and acknowledges until the group is done with the log. @returns the delivered offsets */
function consume(
  table: ShareTable,
  type: AcknowledgeType,
  bounds: { maxRecords: number; isExact: boolean },
): bigint[] {
  const delivered: bigint[] = [];
  const member = { memberId: 'a', nowMs: 0 };
  for (let round = 0; table.startOffset < END; round++) {
    assert.ok(round < 50, `the group stalls at offset ${table.startOffset}`);
    const acquired = table.acquire({ ...member, ...bounds, batches, from: table.nextOffset(RULES)! }, RULES);
    for (const { first, last } of acquired) for (let at = first; at <= last; at++) delivered.push(at);
    assert.equal(
      table.acknowledge(
        member,
        acquired.map(range => ({ ...range, type })),
        RULES,
      ),
      undefined,
    );
    if (table.beginWrite() !== undefined) table.endWrite(true);
  }
  return delivered;
}

for (const isExact of [false, true]) {
  for (const maxRecords of [1, 2, 500]) {
    test(`only records that compaction has left are delivered or given up: ${isExact ? 'at most' : 'about'} ${maxRecords} at a time`, () => {
      const bounds = { isExact, maxRecords };
      const fresh = () => new ShareTable({ startOffset: 0n, stateBatches: [] }, END);
      assert.deepEqual(consume(fresh(), AcknowledgeType.ACCEPT, bounds), OFFSETS);
      const failing = fresh();
      assert.equal(
        consume(failing, AcknowledgeType.RELEASE, bounds).length,
        OFFSETS.length * RULES.maxDeliveries,
      );
      assert.equal(failing.exhaustedCount, OFFSETS.length);
      // These were delivered and released before the compaction.
      const stateBatches = [{ firstOffset: 5n, lastOffset: 15_011n, deliveryState: 0, deliveryCount: 1 }];
      const released = new ShareTable({ startOffset: 5n, stateBatches }, END);
      assert.deepEqual(consume(released, AcknowledgeType.ACCEPT, bounds), OFFSETS.slice(1));
    });
  }
}
