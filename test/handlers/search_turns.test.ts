import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ListOffsets } from '../../src/messages/02_list_offsets.ts';
import { groupBy } from '../../src/model/group_by.ts';
import { TrashWorld } from '../trash/trash_world.ts';

test('ListOffsets starts many searches by time in several turns, and answers in the order of the request', async t => {
  const world = await TrashWorld.start(1);
  const names = ['orders', 'payments'];
  const indexes = Array.from({ length: 70 }, (_, index) => index);
  for (const name of names) await world.createTopic(1, name, { partitions: indexes.length });
  await world.write('payments', 0, 1);
  await world.time.advance(1_000);
  const turns: number[] = [];
  for (const log of world.machine(1).services!.directories.logs()) {
    const search = log.reads.offsetForTimestamp.bind(log.reads);
    t.mock.method(log.reads, 'offsetForTimestamp', (timestamp: bigint) => {
      turns.push(world.time.executedCount);
      return search(timestamp);
    });
  }
  const partitions = indexes.map(partitionIndex => ({ partitionIndex, timestamp: 0n }));
  const { topics } = await world.ask(1, ListOffsets, {
    replicaId: -1,
    isolationLevel: 0,
    topics: names.map(name => ({ name, partitions })),
  });
  assert.deepEqual(
    Array.from(groupBy(turns, turn => turn).values(), ({ length }) => length),
    [64, 64, 12],
  );
  assert.deepEqual(
    topics.map(topic => topic.partitions.map(each => [each.partitionIndex, each.errorCode, each.offset])),
    names.map(name => indexes.map(index => [index, 0, name === 'payments' && index === 0 ? 0n : -1n])),
  );
});
