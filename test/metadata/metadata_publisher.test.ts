import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MetadataDelta } from '../../src/metadata/image/metadata_delta.ts';
import type { MetadataImage } from '../../src/metadata/image/metadata_image.ts';
import { MetadataPublisher, type SnapshotSettings } from '../../src/metadata/metadata_publisher.ts';
import {
  encodeMetadataRecord,
  type MetadataRecord,
  metadataRecord,
} from '../../src/metadata/metadata_record.ts';
import { Errors } from '../../src/model/error_codes.ts';
import type { Failure } from '../../src/model/failure.ts';
import { asLeaderEpoch, asOffset } from '../../src/model/ids.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { MemoryQuorum } from '../controller/memory_quorum.ts';

const NO_SNAPSHOTS: SnapshotSettings = { maxBytesBetweenSnapshots: 1 << 30, maxSnapshotIntervalMs: 0 };

interface Notification {
  readonly topics: string[];
  readonly lastOffset: bigint;
}

function setUp(settings: SnapshotSettings = NO_SNAPSHOTS) {
  const quorum = new MemoryQuorum();
  const time = new SimulatedTime();
  const clock = new SimulatedClock(time);
  const notifications: Notification[] = [];
  const failures: Failure[] = [];
  const logger = new SimulatedLogger(clock);
  const stop = (failure: Failure) => failures.push(failure);
  const publisher = new MetadataPublisher({ quorum, clock, logger, settings, stop });
  const subscriber = {
    metadataChanged(delta: MetadataDelta, image: MetadataImage) {
      const topics = [...delta.topics.values()].map(topic => `${topic.deleted ? '-' : '+'}${topic.name}`);
      notifications.push({ topics, lastOffset: image.lastOffset });
    },
  };
  publisher.subscribe('controller', subscriber);
  publisher.start();
  const receive = (...records: MetadataRecord[]) => quorum.receive(records.map(encodeMetadataRecord));
  receive(feature(30));
  return { quorum, time, publisher, subscriber, notifications, failures, receive };
}

const feature = (featureLevel: number) =>
  metadataRecord('FeatureLevelRecord', 0, { name: 'metadata.version', featureLevel });
const topicId = (name: string) => Buffer.alloc(16, name).toString('base64url');
const topic = (name: string) => metadataRecord('TopicRecord', 0, { name, topicId: topicId(name) });
const begin = metadataRecord('BeginTransactionRecord', 0, { name: 'test' });
const end = metadataRecord('EndTransactionRecord', 0, {});
const abort = metadataRecord('AbortTransactionRecord', 0, { reason: 'test' });

test('subscribers are notified of each group of batches', () => {
  const { quorum, notifications, receive } = setUp();
  receive(topic('a'), topic('b'));
  quorum.pending.length = 0;
  receive(metadataRecord('RemoveTopicRecord', 0, { topicId: topicId('a') }), topic('c'));
  assert.deepEqual(notifications, [
    { topics: [], lastOffset: 0n },
    { topics: ['+a', '+b'], lastOffset: 2n },
    { topics: ['-a', '+c'], lastOffset: 4n },
  ]);
});

test('a transaction over several batches is applied when it ends', () => {
  const { publisher, notifications, receive } = setUp();
  receive(topic('a'), begin, topic('b'));
  assert.equal(publisher.hasOpenTransaction, true);
  receive(topic('c'));
  assert.equal(publisher.image.topics.size, 1);
  receive(topic('d'), end, topic('e'));
  assert.equal(publisher.hasOpenTransaction, false);
  assert.deepEqual(notifications.slice(1), [
    { topics: ['+a'], lastOffset: 0n },
    { topics: [], lastOffset: 0n },
    { topics: ['+b', '+c', '+d', '+e'], lastOffset: 7n },
  ]);
});

test('an aborted transaction has no effect', () => {
  const { publisher, notifications, receive } = setUp();
  receive(begin, topic('a'));
  receive(topic('b'), abort, topic('c'));
  assert.deepEqual(
    [...publisher.image.topics.all()].map(each => each.name),
    ['c'],
  );
  assert.deepEqual(notifications.at(-1), { topics: ['+c'], lastOffset: 5n });
});

test('a snapshot replaces the image, and subscribers get the difference', () => {
  const { quorum, publisher, notifications, receive } = setUp();
  receive(topic('a'), topic('b'));
  receive(begin, topic('z'));
  const id = { endOffset: asOffset(100n), epoch: asLeaderEpoch(3) };
  quorum.loadSnapshot(id, [feature(30), topic('b'), topic('c')].map(encodeMetadataRecord));
  assert.equal(publisher.hasOpenTransaction, false);
  assert.equal(publisher.image.lastEpoch, 3);
  assert.deepEqual(notifications.at(-1), { topics: ['-a', '+c'], lastOffset: 99n });
  receive(topic('d'));
  assert.deepEqual(notifications.at(-1), { topics: ['+d'], lastOffset: 100n });
});

test('subscribers are notified by phase, and within a phase in the order in which they subscribed', () => {
  const { publisher, receive } = setUp();
  const calls: string[] = [];
  for (const [index, phase] of (['waiters', 'broker', 'controller', 'broker'] as const).entries()) {
    publisher.subscribe(phase, { metadataChanged: () => calls.push(`${phase} ${index}`) });
  }
  calls.length = 0;
  receive(topic('a'));
  assert.deepEqual(calls, ['broker 1', 'broker 3', 'controller 2', 'waiters 0']);
});

test('a late subscriber gets the whole state', () => {
  const { publisher, subscriber, notifications, receive } = setUp();
  receive(topic('a'));
  publisher.subscribe('controller', subscriber);
  assert.deepEqual(notifications.at(-1), { topics: ['+a'], lastOffset: 1n });
});

test('a record of a newer release stops the node before it applies later ones', () => {
  const { quorum, publisher, notifications, failures, receive } = setUp();
  quorum.receive([encodeMetadataRecord(topic('a')), Buffer.from('016300', 'hex')]);
  receive(topic('b'));
  assert.equal(failures.length, 1);
  assert.equal(failures[0]?.code, Errors.UNSUPPORTED_VERSION);
  assert.equal(notifications.length, 1);
  assert.equal(publisher.image.topics.byName('b'), undefined);
});

test('a snapshot is written when the log has grown, but not during a transaction', async () => {
  const { quorum, receive } = setUp({ maxBytesBetweenSnapshots: 400, maxSnapshotIntervalMs: 0 });
  receive(topic('a'));
  assert.equal(quorum.snapshots.length, 0);
  receive(begin, topic('b'), topic('c'), topic('d'), topic('e'), topic('f'), topic('g'));
  assert.equal(quorum.snapshots.length, 0);
  receive(end);
  assert.equal(quorum.snapshots.length, 1);
  await Promise.resolve();
  const [snapshot] = quorum.snapshots;
  assert.equal(snapshot?.id.endOffset, 10n);
  assert.deepEqual(
    snapshot.values,
    [feature(30), ...'abcdefg'.split('').map(topic)].map(encodeMetadataRecord),
  );
  receive(topic('h'));
  assert.equal(quorum.snapshots.length, 1);
});

test('a snapshot is written when the last one is old', async () => {
  const { quorum, time, receive } = setUp({ maxBytesBetweenSnapshots: 1 << 30, maxSnapshotIntervalMs: 1000 });
  receive(topic('a'));
  await time.advance(1000);
  assert.equal(quorum.snapshots.length, 0);
  receive(topic('b'));
  receive(topic('c'));
  assert.equal(quorum.snapshots.length, 1);
  assert.equal(quorum.snapshots[0]?.id.endOffset, 3n);
});

test('a starting node notifies subscribers of the end of the log, not of earlier states', () => {
  const { quorum, publisher, subscriber, notifications, receive } = setUp();
  receive(topic('a'));
  receive(metadataRecord('RemoveTopicRecord', 0, { topicId: topicId('a') }), topic('b'));
  const again = new MemoryQuorum();
  const leaders: unknown[] = [];
  const clock = new SimulatedClock(new SimulatedTime());
  const logger = new SimulatedLogger(clock);
  const stop = () => {};
  const restarted = new MetadataPublisher({ quorum: again, clock, logger, settings: NO_SNAPSHOTS, stop });
  notifications.length = 0;
  restarted.subscribe('controller', {
    ...subscriber,
    leaderChanged: leader => leaders.push(leader.leaderId),
  });
  restarted.start();
  again.highWatermarkAhead = quorum.highWatermark;
  for (const batch of quorum.log.slice(0, -1)) again.receive(batch.values);
  again.elect(2);
  assert.deepEqual([notifications, leaders], [[], [undefined, 2]]);
  // A subscriber that comes during the replay is notified with the others.
  const late: Notification[] = [];
  restarted.subscribe('controller', {
    metadataChanged: (delta, image) => {
      late.push({ topics: [...delta.topics.values()].map(each => each.name), lastOffset: image.lastOffset });
    },
  });
  assert.deepEqual(late, []);
  again.highWatermarkAhead = undefined;
  again.isHighWatermarkReported = false;
  again.receive(quorum.log.at(-1)!.values);
  assert.deepEqual(notifications, [], 'the node does not know yet whether its log is complete');
  again.isHighWatermarkReported = true;
  restarted.highWatermarkReported();
  assert.deepEqual(notifications, [{ topics: ['+b'], lastOffset: publisher.image.lastOffset }]);
  assert.deepEqual(late, [{ topics: ['b'], lastOffset: publisher.image.lastOffset }]);
});

test('a new leader notifies its subscribers of the metadata before the leadership', () => {
  const { quorum } = setUp();
  const again = new MemoryQuorum();
  const notifications: string[] = [];
  const clock = new SimulatedClock(new SimulatedTime());
  const logger = new SimulatedLogger(clock);
  const stop = () => {};
  const restarted = new MetadataPublisher({ quorum: again, clock, logger, settings: NO_SNAPSHOTS, stop });
  restarted.subscribe('controller', {
    metadataChanged: (_delta, image) => notifications.push(`image ${image.lastOffset}`),
    leaderChanged: leader => notifications.push(`leader ${leader.leaderId}`),
  });
  restarted.start();
  again.highWatermarkAhead = asOffset(100n);
  for (const batch of quorum.log) again.receive(batch.values);
  again.elect(again.nodeId);
  assert.deepEqual(notifications, ['leader undefined', 'image 0', 'leader 1']);
});
