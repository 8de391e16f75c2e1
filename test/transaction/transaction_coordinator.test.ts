import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WriteTxnMarkersRequest } from '../../src/messages/27_write_txn_markers.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure, failed } from '../../src/model/failure.ts';
import {
  asLeaderEpoch,
  asNodeId,
  asPartitionIndex,
  asProducerEpoch,
  asProducerId,
} from '../../src/model/ids.ts';
import type { PeerSender } from '../../src/peers/peer_sender.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { MarkerSender } from '../../src/transaction/marker_sender.ts';
import type { ProducerIdAndEpoch } from '../../src/transaction/producer_start.ts';
import { TransactionCoordinator } from '../../src/transaction/transaction_coordinator.ts';
import { MemoryCoordinatorLog } from '../support/memory_coordinator_log.ts';

const ID = 'payments';
const SETTINGS = {
  transactionAbortTimedOutTransactionCleanupIntervalMs: 10_000,
  transactionRemoveExpiredTransactionCleanupIntervalMs: 3_600_000,
  transactionalIdExpirationMs: 604_800_000,
  transactionMaxTimeoutMs: 900_000,
};

/** A coordinator, and the leaders of the partitions orders-0 to orders-2: each writes a marker once it may. */
class World {
  readonly time = new SimulatedTime();
  readonly clock = new SimulatedClock(this.time);
  readonly log = new MemoryCoordinatorLog();
  /** The partitions whose leaders write markers. */
  readonly writable = new Set<number>();
  readonly coordinator: TransactionCoordinator;
  #nextProducerId = 7n;

  constructor() {
    const { clock } = this;
    const logger = new SimulatedLogger(clock);
    this.log.commitsAtOnce = true;
    this.coordinator = new TransactionCoordinator({
      log: this.log,
      clock,
      logger,
      settings: () => SETTINGS,
      partitionCount: () => 1,
      feature: () => 2,
      newProducerId: async () => asProducerId(this.#nextProducerId++),
      markers: new MarkerSender({
        cluster: {
          leader: (_topic, partition) => asNodeId(partition),
          endpoint: id => ({ host: 'broker', port: id }),
        },
        peers: { send: async (_, __, request) => this.#write(request as never) } as Pick<
          PeerSender,
          'send'
        > as PeerSender,
        clock,
        logger,
      }),
    });
    this.coordinator.lead(asPartitionIndex(0), asLeaderEpoch(1));
  }

  #write({ markers }: WriteTxnMarkersRequest) {
    return {
      markers: markers.map(({ producerId, topics }) => ({
        producerId,
        topics: topics.map(({ name, partitionIndexes }) => ({
          name,
          partitions: partitionIndexes.map(partitionIndex => ({
            partitionIndex,
            errorCode: this.writable.has(partitionIndex) ? Errors.NONE : Errors.NOT_LEADER_OR_FOLLOWER,
          })),
        })),
      })),
    } as never;
  }

  /** Begins a transaction with records in all three partitions. */
  async begin(): Promise<ProducerIdAndEpoch> {
    const start = { timeoutMs: 60_000, known: undefined };
    const producer = await this.time.run(this.coordinator.start(ID, start));
    assert.ok(!failed(producer));
    const partitions = new Map([['orders', new Set([0, 1, 2])]]);
    assert.equal(await this.time.run(this.coordinator.add(ID, producer, partitions, 'v2')), undefined);
    return producer;
  }

  async commit(): Promise<void> {
    const producer = await this.begin();
    const ended = await this.time.run(this.coordinator.end(ID, { ...producer, isCommit: true }, 'v2'));
    assert.ok(!failed(ended));
  }

  /** @returns the state of the transaction and the partitions that the coordinator lists */
  async described(): Promise<readonly [state: string, partitions: readonly number[]]> {
    const described = await this.time.run(this.coordinator.describe(ID));
    assert.ok(!failed(described));
    return [described.state, [...(described.partitions.get('orders') ?? [])]];
  }
}

test('a transaction that is being committed lists the partitions without a marker', async () => {
  const world = new World();
  await world.commit();
  assert.deepEqual(await world.described(), ['PrepareCommit', [0, 1, 2]]);
  world.writable.add(1);
  await world.time.advance(1_000);
  assert.deepEqual(await world.described(), ['PrepareCommit', [0, 2]]);
  world.writable.add(0).add(2);
  await world.time.advance(1_000);
  assert.deepEqual(await world.described(), ['CompleteCommit', []]);
});

test('no partition is listed once all have markers, even while the coordinator cannot record that', async () => {
  const world = new World();
  await world.commit();
  world.log.refusal = new Failure(Errors.NOT_ENOUGH_REPLICAS, 'too few replicas are in sync');
  world.writable.add(0).add(1).add(2);
  await world.time.advance(5_000);
  assert.deepEqual(await world.described(), ['PrepareCommit', []]);
  world.log.refusal = undefined;
  await world.time.advance(5_000);
  assert.deepEqual(await world.described(), ['CompleteCommit', []]);
});

test('a transaction completes after its coordinator was isolated for a moment', async () => {
  const world = new World();
  await world.commit();
  world.log.isolation = new Failure(Errors.NOT_LEADER_OR_FOLLOWER, 'another broker may lead by now');
  world.writable.add(0).add(1).add(2);
  await world.time.advance(5_000);
  world.log.isolation = undefined;
  await world.time.advance(5_000);
  assert.deepEqual(await world.described(), ['CompleteCommit', []]);
});

test('a transaction times out although the date of its coordinator was set back', async () => {
  const world = new World();
  await world.begin();
  world.clock.jumpWall(-3_600_000);
  await world.time.advance(30_000);
  assert.equal((await world.described())[0], 'Ongoing');
  await world.time.advance(45_000);
  assert.equal((await world.described())[0], 'PrepareAbort');
});

test('a producer goes on after its transaction was aborted, unless another has taken its place', async () => {
  for (const abortedBy of ['the timeout', 'the producer'] as const) {
    const world = new World();
    world.writable.add(0).add(1).add(2);
    const first = await world.begin();
    if (abortedBy === 'the timeout') await world.time.advance(90_000);
    const start = (known?: ProducerIdAndEpoch) =>
      world.time.run(world.coordinator.start(ID, { timeoutMs: 5_000, known }));
    const second = await start(first);
    assert.deepEqual(second, { ...first, producerEpoch: 1 }, abortedBy);
    assert.equal((await world.described())[0], 'Empty');
    assert.deepEqual(await start(first), second, 'a repeated request gets the same answer');
    assert.deepEqual(await start(), { ...first, producerEpoch: 2 });
    const refused = await start(first);
    assert.equal(failed(refused) && refused.code, Errors.PRODUCER_FENCED);
  }
});

test('a closed coordinator stops trying to complete transactions', async () => {
  const world = new World();
  await world.commit();
  world.log.refusal = new Failure(Errors.NOT_ENOUGH_REPLICAS, 'too few replicas are in sync');
  world.writable.add(0).add(1).add(2);
  await world.time.advance(5_000);
  world.coordinator.close();
  await world.time.advance(5_000);
  assert.equal(world.time.pendingCount, 0);
});

test('a producer that aborts an empty transaction while its last one lacks markers is not fenced', async () => {
  const world = new World();
  const { coordinator, time } = world;
  const next = await time.run(coordinator.end(ID, { ...(await world.begin()), isCommit: true }, 'v2'));
  assert.ok(!failed(next));
  const abort = () => time.run(coordinator.end(ID, { ...next, isCommit: false }, 'v2'));
  assert.equal(((await abort()) as Failure).code, Errors.CONCURRENT_TRANSACTIONS);
  world.writable.add(0).add(1).add(2);
  await time.advance(1_000);
  assert.deepEqual(await abort(), { producerId: 7n, producerEpoch: 2 });
});

test('a producer goes on with its new id after the last epoch, also while markers are missing', async () => {
  const world = new World();
  const { coordinator, time } = world;
  const partitions = new Map([['orders', new Set([0])]]);
  await time.advance(1);
  for (let epoch = 0; epoch < 32_766; epoch++)
    await coordinator.start(ID, { timeoutMs: 60_000, known: undefined });
  const last = await world.begin();
  assert.deepEqual(last, { producerId: 7n, producerEpoch: asProducerEpoch(32_766) });
  const next = await time.run(coordinator.end(ID, { ...last, isCommit: true }, 'v2'));
  assert.ok(!failed(next));
  assert.deepEqual(next, { producerId: 8n, producerEpoch: 0 });
  const refusals = await time.run(
    Promise.all([
      coordinator.end(ID, { ...next, isCommit: false }, 'v2'),
      coordinator.add(ID, next, partitions, 'v2'),
      coordinator.start(ID, { timeoutMs: 60_000, known: next }),
    ]),
  );
  for (const refusal of refusals) assert.equal((refusal as Failure).code, Errors.CONCURRENT_TRANSACTIONS);
  world.writable.add(0).add(1).add(2);
  await time.advance(1_000);
  assert.equal(await time.run(coordinator.add(ID, next, partitions, 'v2')), undefined);
});
