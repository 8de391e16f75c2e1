import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Produce } from '../../src/messages/00_produce.ts';
import { Fetch } from '../../src/messages/01_fetch.ts';
import { Metadata } from '../../src/messages/03_metadata.ts';
import { CreateTopics } from '../../src/messages/19_create_topics.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { ZERO_UUID } from '../../src/model/uuid.ts';
import { API_TABLE } from '../../src/node/features/all_features.ts';
import type { Api } from '../../src/protocol/schema.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { SingleNode } from '../support/single_node.ts';
import { QUESTIONS } from './kafka_answers.ts';
import { inEveryVersion } from './questions/in_every_version.ts';
import { ask, type Question } from './questions/question.ts';

test('every request is answered in every version that can carry it', async () => {
  const node = await SingleNode.start();
  let count = 0;
  for (const question of Object.values(QUESTIONS)) {
    for (const { api, version, request } of inEveryVersion(question)) {
      await node.send(api, version, request);
      count++;
    }
  }
  assert.ok(count > 800, `${count} requests`);
  assert.deepEqual(node.fatals, []);
  await node.stop();
});

/** Bodies without anything, and for each of their lists one with a single element without anything. */
function* emptyBodies({ request }: Api): Generator<Question['request']> {
  yield {};
  for (const [name, { kind }] of Object.entries(request.fields)) {
    if (kind.type !== 'array' || typeof kind.element === 'string') continue;
    yield { [name]: [{}] };
    for (const [inner, { kind: innerKind }] of Object.entries(kind.element)) {
      const isList = innerKind.type === 'array' && typeof innerKind.element !== 'string';
      if (isList) yield { [name]: [{ [inner]: [{}] }] };
    }
  }
}

test('empty requests are answered or refused, and the node goes on (CVE-2026-83525)', async () => {
  const node = await SingleNode.start();
  const questions = API_TABLE.flatMap(({ api, listeners, versions }) =>
    [...emptyBodies(api)].flatMap(body => {
      // Produce has no response without acknowledgements.
      const request = api.key === Produce.key ? { ...body, acks: -1 } : body;
      const asked = [...inEveryVersion({ api, version: versions.highest, request })];
      return asked.flatMap(question => listeners.map(to => ({ ...question, to })));
    }),
  );
  let answers = 0;
  for (const [index, { api, version, request, to }] of questions.entries()) {
    const answer = node.ask(`connection ${index}`, api, version, request, { to });
    const isAnswered = answer.then(
      () => true,
      () => false,
    );
    if (await node.time.run(isAnswered, { limitMs: 120_000 })) answers++;
  }
  assert.ok(answers > 800, `${answers} answers to ${questions.length} requests`);
  assert.deepEqual(node.fatals, []);
  const { api, version, request } = ask(Metadata, 12, { topics: null });
  assert.equal(((await node.send(api, version, request)) as { brokers: unknown[] }).brokers.length, 1);
  await node.stop();
});

const topicData = (name: string, topicId: string) => [
  {
    name,
    topicId,
    partitionData: [
      { index: 0, records: [buildBatch([{ timestamp: 1n, key: null, value: Buffer.from('v') }]).buffer] },
    ],
  },
];

test('a broker that no longer leads a partition says so in every version of Produce and Fetch', async () => {
  const node = await SingleNode.start();
  const topics = [{ name: 'events', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
  const created = await node.send(CreateTopics, 7, { topics, timeoutMs: 1000 });
  const { topicId } = created.topics[0]!;
  // The restart begins a new leader epoch.
  await node.restart();
  const fetched: number[] = [];
  for (let version = 9; version <= 18; version++) {
    const id = version < 13 ? {} : { topicId };
    const { api, request } = ask(Fetch, version, {
      maxWaitMs: 0,
      minBytes: 0,
      sessionEpoch: -1,
      forgottenTopicsData: [],
      topics: [
        {
          ...(version < 13 && { topic: 'events' }),
          ...id,
          partitions: [{ partition: 0, currentLeaderEpoch: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }],
        },
      ],
    });
    const { responses } = (await node.send(api, version, request)) as {
      responses: { partitions: { errorCode: number }[] }[];
    };
    fetched.push(responses[0]!.partitions[0]!.errorCode);
  }
  assert.deepEqual(fetched, Array(10).fill(Errors.FENCED_LEADER_EPOCH));

  // The node stops leading while the disk is still syncing.
  node.disk.faults = ({ kind }) => (kind === 'sync' ? { delayMs: 2_000 } : undefined);
  const answers = Array.from({ length: 11 }, (_, at) => {
    const version = 3 + at;
    const { api, request } = ask(Produce, version, {
      acks: -1,
      timeoutMs: 10_000,
      topicData: version < 13 ? topicData('events', ZERO_UUID) : topicData('', topicId),
    });
    return node.ask(`produce ${version}`, api, version, request);
  });
  await node.time.advance(50);
  const stopped = node.broker.stop();
  const produced = (await node.time.run(Promise.all(answers))) as {
    responses: { partitionResponses: { errorCode: number }[] }[];
  }[];
  const codes = produced.map(({ responses }) => responses[0]!.partitionResponses[0]!.errorCode);
  // The first request's sync may have ended before.
  const misdirected = codes.filter(code => code === Errors.NOT_LEADER_OR_FOLLOWER);
  assert.ok(misdirected.length >= 10, codes.join(' '));
  assert.ok(codes.every(code => code === Errors.NONE || code === Errors.NOT_LEADER_OR_FOLLOWER));
  await node.time.run(stopped);
});
