import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deleteRecords } from '../../src/client/admin/records.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { BrokerRegistration } from '../../src/messages/62_broker_registration.ts';
import type { TrashRequest } from '../../src/messages/trash/trash_calls.ts';
import { TrashEntryValue } from '../../src/messages/trash/trash_entry.ts';
import { ConfigsImage } from '../../src/metadata/image/configs_image.ts';
import type { MetadataRecord } from '../../src/metadata/metadata_record.ts';
import { asNodeId, asOffset, asPartitionIndex } from '../../src/model/ids.ts';
import { randomUuid, ZERO_UUID } from '../../src/model/uuid.ts';
import { answerIn, carrierOf } from '../../src/peers/calls/call_codec.ts';
import { TRASH_CALLS } from '../../src/peers/calls/trash_calls.ts';
import { decodeChecked } from '../../src/records/checked_message.ts';
import { ClusterTrash } from '../../src/trash/cluster_trash.ts';
import type { TrashParts } from '../../src/trash/trash_parts.ts';
import { RELEASE_0_2 } from '../controller/releases.ts';
import { CONTROLLER_PORT } from '../support/cluster_world.ts';
import { numbered, ok, TrashWorld } from './trash_world.ts';

const PARTITIONS = 200;

/** A topic whose partitions are all listed in the trash, with offsets 0 to 10. */
async function withLargeEntry() {
  const world = await TrashWorld.start(1);
  const { topicId } = await world.createTopic(1, 'jobs', { partitions: PARTITIONS, replicas: 1 });
  const image = () => world.machine(1).services!.metadata.image;
  const ends = Array<bigint>(PARTITIONS).fill(0n);
  const trim = async (...indexes: number[]) => {
    const ranges = indexes.map(index => ({
      topicId,
      index,
      rangeStart: ends[index]!,
      rangeEnd: ends[index]! + 10n,
    }));
    for (const { index, rangeEnd } of ranges) ends[index] = rangeEnd;
    const request = ok(carrierOf(TRASH_CALLS, { operation: 'cut', ranges }));
    ok(
      answerIn(TRASH_CALLS, await world.ask(1, TRASH_CALLS.carrier.api, request, { port: CONTROLLER_PORT })),
    );
    await world.time.advance(10);
  };
  await trim(...ends.keys());
  const stored = () =>
    [...image().configs.records()].filter(({ value }) => 'name' in value && value.name === 'trash.entry');
  return { world, ends, image, stored, trim };
}

/** A row as a release without supplements reads it. */
const rowIn = ({ value }: MetadataRecord) => decodeChecked(TrashEntryValue, Reflect.get(value, 'value'))!;

function load(records: readonly MetadataRecord[]): ConfigsImage {
  const configs = new ConfigsImage();
  for (const record of records) if (record.type === 'ConfigRecord') configs.change(record.value, undefined);
  return configs;
}

test('a trim writes a small part of a large entry, and every release finds each offset listed once', async () => {
  const { ends, image, stored, trim, world } = await withLargeEntry();
  const textsOf = () => stored().map(({ value }) => Reflect.get(value, 'value') as string);
  const wholeBytes = textsOf()[0]!.length;
  const TRIMS = 150;
  let writtenBytes = 0;
  for (let count = 0; count < TRIMS; count++) {
    const before = textsOf();
    await trim(Math.floor(world.random.fraction() * PARTITIONS));
    for (const text of textsOf()) if (!before.includes(text)) writtenBytes += text.length;
    const { entries } = image().configs.trash;
    assert.deepEqual(
      entries.map(({ partitions }) => partitions.map(({ rangeStart, rangeEnd }) => [rangeStart, rangeEnd])),
      [ends.map(end => [0n, end])],
    );
    assert.deepEqual(load(stored().reverse()).trash.entries, entries);
    assert.deepEqual(image().configs.clone().trash.entries, entries);
    const reached = ends.map(() => 0n);
    const rows = stored()
      .map(rowIn)
      .sort((one, other) => Number(one.sequence - other.sequence));
    for (const { index, rangeStart, rangeEnd } of rows.flatMap(({ partitions }) => partitions)) {
      assert.equal(rangeStart, reached[index]);
      reached[index] = rangeEnd;
    }
    assert.deepEqual(reached, ends);
  }
  assert.ok(writtenBytes / TRIMS < wholeBytes / 5, `${writtenBytes / TRIMS} of ${wholeBytes} bytes`);
});

test('an entry that has stopped growing is written whole', async () => {
  const { image, stored, trim, world } = await withLargeEntry();
  await trim(7);
  const { entries } = image().configs.trash;
  await world.time.advance(50_000);
  assert.equal(stored().length, 2);
  await world.time.advance(15_000);
  assert.equal(stored().length, 1);
  assert.deepEqual(image().configs.trash.entries, entries);
});

test('under a controller that does not know supplements, a broker undeletes no part, and purges both rows', async () => {
  const { image, trim } = await withLargeEntry();
  await trim(7);
  const older = image().clone();
  Object.assign([...older.cluster.brokers.values()][0]!, { release: null });
  const asked: unknown[] = [];
  const askController = async (call: unknown) => asked.push(call) && {};
  const trash = new ClusterTrash({ image: () => older, askController } as unknown as TrashParts);
  const [entry] = older.configs.trash.entries;
  const refusal = await trash.undelete({ entryId: entry!.id, target: 'old' } as TrashRequest);
  assert.match(String(refusal), /would restore only a part/);
  ok(await trash.purge(entry!.id));
  assert.deepEqual(
    asked,
    [older.configs.trash.supplementIdOf(entry!), entry!.id].map(entryId => ({
      operation: 'remove',
      entryId,
    })),
  );
});

test('a supplement whose base an older release has removed is an entry by itself', async () => {
  const { stored, trim } = await withLargeEntry();
  await trim(7);
  const { entries } = load(stored().filter(record => rowIn(record).supplementOf !== ZERO_UUID)).trash;
  assert.deepEqual(
    entries.map(({ partitions }) =>
      partitions.map(({ index, rangeStart, rangeEnd }) => [index, rangeStart, rangeEnd]),
    ),
    [[[7, 10n, 20n]]],
  );
});

test('entries are written whole while a node does not know supplements', async () => {
  const { image, stored, trim, world } = await withLargeEntry();
  await trim(7);
  assert.equal(stored().length, 2);
  const [before] = image().configs.trash.entries;
  const registration = {
    brokerId: 9,
    clusterId: world.machine(1).services!.clusterId,
    incarnationId: randomUuid(world.random),
    listeners: [{ name: 'PLAINTEXT', host: 'node9', port: 9092, securityProtocol: 0 }],
    features: Array.from(
      image().cluster.brokers.get(asNodeId(1))!.features,
      ([name, { lowest, highest }]) => ({
        name,
        minSupportedVersion: lowest,
        maxSupportedVersion: highest,
      }),
    ),
    rack: null,
    logDirs: [randomUuid(world.random)],
    release: RELEASE_0_2,
  };
  assert.equal(
    (await world.ask(1, BrokerRegistration, registration, { port: CONTROLLER_PORT })).errorCode,
    0,
  );
  await world.until(() => stored().length === 1, 120_000);
  assert.deepEqual(image().configs.trash.entries, [before]);
  await trim(8);
  assert.equal(stored().length, 1);
});

test('an undelete takes the supplement with its entry', async () => {
  const world = await TrashWorld.start(1);
  await world.createTopic(1, 'jobs', { partitions: 40, replicas: 1 });
  await world.use(async client => {
    const all = Array.from({ length: 40 }, (_, index) => ({
      topic: 'jobs',
      partition: asPartitionIndex(index),
    }));
    const producer = new Producer(client, { lingerMs: 0 });
    for (const each of all) ok(await producer.send({ ...each, key: null, value: Buffer.from('0') }));
    await deleteRecords(
      client,
      all.map(each => ({ ...each, offset: asOffset(1n) })),
    );
  });
  await world.write('jobs', 1, 5);
  await world.trim('jobs', 5n);
  const { trash } = world.machine(1).services!.metadata.image.configs;
  assert.notEqual(trash.supplementIdOf(trash.entries[0]!), undefined);
  assert.equal((await world.items()).length, 1);
  ok(await world.undelete('jobs', { as: 'old' }));
  assert.deepEqual(await world.read('old'), numbered(0, 5));
  assert.deepEqual(await world.items(), []);
});
