import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Produce } from '../../src/messages/00_produce.ts';
import { DeleteTopics } from '../../src/messages/20_delete_topics.ts';
import { ERROR_NAMES } from '../../src/model/error_codes.ts';
import { ClusterWorld } from '../support/cluster_world.ts';
import { from } from '../support/log_world.ts';
import { producerBatch } from '../support/partition_world.ts';

const [PRODUCER, OTHER_PRODUCER] = [7n, 8n];

for (const [how, settings] of Object.entries({ kept: [], erased: ['trash.retention.ms=0'] })) {
  test(`no batch overtakes a batch that was refused for the former id of its topic, which was ${how}`, async () => {
    const world = new ClusterWorld({ combined: 1, settings });
    await world.start();
    const former = await world.createTopic(1, 'orders');
    await world.ask(1, DeleteTopics, { topics: [{ name: null, topicId: former.topicId }], timeoutMs: 5_000 });
    const present = await world.createTopic(1, 'orders');
    await world.time.advance(1_000);
    const send = async ({ topicId }: { topicId: string }, sequence: number, producer = PRODUCER) => {
      const partitionData = [{ index: 0, records: [producerBatch(from(producer, sequence)).buffer] }];
      const request = { acks: -1, timeoutMs: 5_000, topicData: [{ name: '', topicId, partitionData }] };
      const { responses } = await world.ask(1, Produce, request);
      return ERROR_NAMES.get(responses[0]!.partitionResponses[0]!.errorCode);
    };
    assert.equal(await send(former, 5), 'UNKNOWN_TOPIC_ID');
    assert.equal(await send(present, 6), 'NOT_ENOUGH_REPLICAS');
    assert.equal(await send(present, 6, OTHER_PRODUCER), 'NONE');
    assert.deepEqual([await send(present, 5), await send(present, 6)], ['NONE', 'NONE']);
  });
}
