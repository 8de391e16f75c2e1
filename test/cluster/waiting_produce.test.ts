import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Produce } from '../../src/messages/00_produce.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { ClusterWorld } from '../support/cluster_world.ts';
import { ok } from '../support/log_world.ts';

/** A record with acks=all that waits for the only follower of its partition, which is paused. */
async function waiting(timeoutMs: number) {
  const world = new ClusterWorld({ controllers: 1, brokers: 2 });
  await world.start();
  const { id: anyBroker } = world.all.at(-1)!;
  await world.createTopic(anyBroker, 't', { replicas: 2, configs: { 'min.insync.replicas': '2' } });
  await world.time.advance(1_000);
  const topic = () => world.active!.broker!.image.topics.byName('t')!;
  const [leader, follower] = topic().partitions[0]!.replicas.map(id => world.machine(id));
  const { buffer } = buildBatch([{ timestamp: 0n, key: null, value: Buffer.from('once') }]);
  follower!.pause();
  const topicData = [{ name: 't', topicId: topic().id, partitionData: [{ index: 0, records: [buffer] }] }];
  const asked = world.tryToAsk(leader!.id, Produce, { acks: -1, timeoutMs, topicData });
  const answer = async () => ok(await world.time.run(asked)).responses[0]!.partitionResponses[0]!.errorCode;
  await world.until(() => topic().partitions[0]!.isr.length === 1);
  await world.time.advance(1_000);
  return { follower: follower!, answer };
}

test('a written record is acknowledged if the missing replica returns in time', async () => {
  const { follower, answer } = await waiting(15_000);
  follower.resume();
  assert.equal(await answer(), Errors.NONE);
});

test('it times out if the replica stays away', async () => {
  const { answer } = await waiting(8_000);
  assert.equal(await answer(), Errors.REQUEST_TIMED_OUT);
});
