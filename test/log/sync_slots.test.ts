import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NodeDisk } from '../../src/io/node_disk.ts';
import { threadShares } from '../../src/io/thread_pool.ts';
import { OpenFiles } from '../../src/log/files/open_files.ts';
import { withReserveFiles } from '../../src/log/space/reserve_disk.ts';
import type { Disk } from '../../src/model/ports.ts';

function syncingLogs(parallelSyncs: number | undefined, maxKeptFiles: number): number {
  const slots = new OpenFiles({ parallelSyncs, maxKeptFiles } as Disk).syncSlotsOf('/data/events-0');
  for (let count = 0; count < 100; count++) void slots.run(async () => {});
  return 100 - slots.waitingCount;
}

test('logs leave two fsyncs to the journal and the metadata log, and most open files to others', () => {
  assert.equal(syncingLogs(10, 1_000), 8);
  assert.equal(syncingLogs(80, 1_000), 78);
  assert.equal(syncingLogs(80, 40), 10);
  assert.equal(syncingLogs(undefined, 1_000), 4);
});

test("a node's disk tells the fsync threads of one log directory", () => {
  const disk = withReserveFiles(new NodeDisk(), []);
  const { syncs } = threadShares(process.env.UV_THREADPOOL_SIZE);
  disk.watchDirectory('/data', () => () => {});
  assert.equal(disk.parallelSyncs, syncs);
  disk.watchDirectory('/data2', () => () => {});
  assert.equal(disk.parallelSyncs, Math.floor(syncs / 2));
});
