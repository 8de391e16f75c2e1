import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PartitionLog } from '../../../src/log/partition_log.ts';
import { asLeaderEpoch, asOffset, type LeaderEpoch } from '../../../src/model/ids.ts';
import type { Partition } from '../../../src/replica/partition.ts';
import type { BrokerProcess } from '../../../src/simulation/broker_process.ts';
import { Ledgers } from '../../../src/simulation/invariants/ledger.ts';
import { PartitionInvariants } from '../../../src/simulation/invariants/partition_invariants.ts';
import { Coverage } from '../../../src/simulation/world/coverage.ts';
import type { WorldNode } from '../../../src/simulation/world/world_node.ts';
import { append, batchOf, LOG_DIRECTORY, LogWorld, ok } from '../../support/log_world.ts';

const TOPIC_ID = 'events';
const SEGMENT = `${LOG_DIRECTORY}/00000000000000000000.log`;
const OLD_EPOCH = asLeaderEpoch(1);
/** The epoch of the leader whose log the follower adopts. */
const NEW_EPOCH = asLeaderEpoch(2);

/**
 * A node whose replica is a real log. It has the offsets 0 to 2 of epoch 0 and 3 to 4 of epoch 1, all of them on its
 * disk. The leader of epoch 2 has only the three of epoch 0.
 */
class Follower {
  readonly world = new LogWorld();
  readonly failures: string[] = [];
  readonly ledgers = new Ledgers();
  readonly ledger = this.ledgers.of(TOPIC_ID, 0, 'events-0');
  readonly invariants = new PartitionInvariants({
    fail: text => this.failures.push(text),
    ledgers: this.ledgers,
    coverage: new Coverage(),
    leaderChanged: () => {},
    visited: () => {},
    changed: () => {},
    shrank: () => {},
  });
  readonly node = { id: 1, name: 'node-1', disk: this.world.device, lostCaches: new Set() } as WorldNode;
  log!: PartitionLog;
  #process!: BrokerProcess;

  static async start(): Promise<Follower> {
    const follower = new Follower();
    const { world } = follower;
    await follower.open();
    for (let at = 0; at < 5; at++) append(follower.log, batchOf('a'), at < 3 ? asLeaderEpoch(0) : OLD_EPOCH);
    await world.durable(follower.log);
    follower.check();
    return follower;
  }

  /** Commits the records up to `end`: those below offset 3 in epoch 0, the others in the given epoch. */
  commit(end: bigint, leaderEpoch: LeaderEpoch): void {
    this.ledger.committedEnd = end;
    this.ledger.epochs = [{ leaderEpoch: asLeaderEpoch(0), startOffset: asOffset(0n) }];
    if (end > 3n) this.ledger.epochs.push({ leaderEpoch, startOffset: asOffset(3n) });
  }

  async open({ isLeader = false } = {}): Promise<void> {
    const log = await this.world.open();
    this.log = log;
    const partition = {
      topicId: TOPIC_ID,
      index: 0,
      name: 'events-0',
      log,
      config: log.config,
      leaderEpoch: NEW_EPOCH,
      isLeader,
      isr: [],
    } as unknown as Partition;
    this.#process = { services: { replicas: { partitions: () => [partition] } } } as unknown as BrokerProcess;
    this.invariants.opened(this.node, this.#process);
    this.check();
  }

  check(): void {
    this.invariants.check(this.node, this.#process);
  }

  /** Starts a truncation. When this resolves the bytes are gone, but the log does not report it yet. */
  async beginTruncation(offset: bigint): Promise<void> {
    const sizeBytes = () => this.world.disk.fileSizeBytes(SEGMENT);
    const before = sizeBytes();
    void this.log.truncateTo(asOffset(offset));
    await this.world.time.runUntil(() => sizeBytes() < before);
    assert.equal(this.log.endOffset, 5n);
    this.check();
  }

  /** Kills the process, and opens the log in a new one. */
  async restart(): Promise<void> {
    this.world.kill();
    await this.open();
  }

  /** Deletes the records of the log without a truncation. */
  async lose(): Promise<void> {
    const file = this.world.disk.open(SEGMENT, 'create');
    file.truncate(0);
    await this.world.run(file.sync());
    file.close();
  }
}

test('a process that ends during a truncation may leave what the leader has, and nothing less', async () => {
  for (const end of [2n, 3n, 5n]) {
    const follower = await Follower.start();
    follower.commit(end, NEW_EPOCH);
    await follower.beginTruncation(3n);
    await follower.restart();
    assert.equal(follower.log.endOffset, 3n);
    assert.deepEqual(follower.failures, []);
  }
});

test('a truncation keeps what was committed until its process ended, if the follower has it', async () => {
  const follower = await Follower.start();
  follower.commit(2n, NEW_EPOCH);
  await follower.beginTruncation(2n);
  // The leader has offset 2 as well, and commits it during the truncation.
  follower.commit(3n, NEW_EPOCH);
  await follower.restart();
  assert.deepEqual(follower.failures, ['events-0 at node-1 ends at 2, but was synced up to 3']);
});

test('a truncation need not keep what a later leader has committed', async () => {
  const follower = await Follower.start();
  follower.commit(3n, NEW_EPOCH);
  follower.invariants.epochLearned(TOPIC_ID, 0, { name: 'events-0', leaderEpoch: NEW_EPOCH + 1 });
  follower.commit(5n, OLD_EPOCH);
  await follower.beginTruncation(3n);
  await follower.restart();
  assert.deepEqual(follower.failures, []);
});

test('a follower may drop its log only if its own leader has the next record in the tier alone', async () => {
  const lost = ['events-0 at node-1 ends at 0, but was synced up to 5'];
  const cases = [
    [NEW_EPOCH, 6n, []],
    [NEW_EPOCH, 5n, lost],
    [OLD_EPOCH, 6n, lost],
  ] as const;
  for (const [leaderEpoch, tieredEnd, failures] of cases) {
    const follower = await Follower.start();
    follower.commit(8n, OLD_EPOCH);
    follower.ledger.tieredEnds.set(leaderEpoch, tieredEnd);
    await follower.beginTruncation(0n);
    await follower.restart();
    assert.deepEqual(follower.failures, failures);
  }
});

test('a follower behind the tier must keep its log until it begins to drop it', async () => {
  const follower = await Follower.start();
  follower.ledger.tieredEnds.set(NEW_EPOCH, 6n);
  await follower.lose();
  await follower.restart();
  assert.deepEqual(follower.failures, ['events-0 at node-1 ends at 0, but was synced up to 5']);
});

test('after a truncation everything that it left must be there', async () => {
  const follower = await Follower.start();
  follower.commit(2n, NEW_EPOCH);
  ok(await follower.world.run(follower.log.truncateTo(asOffset(3n))));
  follower.check();
  await follower.lose();
  await follower.restart();
  assert.deepEqual(follower.failures, ['events-0 at node-1 ends at 0, but was synced up to 3']);
});

test('a log that fails during a truncation may be truncated, and one that is closed must be whole', async () => {
  const failing = await Follower.start();
  failing.commit(3n, NEW_EPOCH);
  failing.world.device.faults = ({ kind }) => (kind === 'sync' ? { code: 'EIO' } : undefined);
  await failing.beginTruncation(3n);
  await failing.world.time.runUntil(() => failing.log.failure !== undefined);
  failing.check();
  failing.world.device.faults = undefined;
  await failing.restart();
  assert.deepEqual([failing.log.endOffset, failing.failures], [3n, []]);

  const closed = await Follower.start();
  closed.commit(2n, NEW_EPOCH);
  ok(await closed.world.run(closed.log.close()));
  closed.check();
  await closed.lose();
  await closed.restart();
  assert.deepEqual(closed.failures, ['events-0 at node-1 ends at 0, but was synced up to 5']);
});

test('the ledger has the epochs of records that a leader commits and deletes in one event', async () => {
  const replica = await Follower.start();
  replica.world.kill();
  await replica.open({ isLeader: true });
  replica.log.setHighWatermark(asOffset(5n));
  ok(replica.log.incrementLogStartOffset(asOffset(4n), 'DeleteRecords'));
  replica.check();
  assert.deepEqual(replica.ledger.epochs, [
    { leaderEpoch: 0, startOffset: 0n },
    { leaderEpoch: OLD_EPOCH, startOffset: 3n },
  ]);
});
