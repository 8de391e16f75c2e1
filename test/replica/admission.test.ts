import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ProducerBudget } from '../../src/log/producers/producer_budget.ts';
import { ERROR_NAMES, Errors } from '../../src/model/error_codes.ts';
import { Failure, failed } from '../../src/model/failure.ts';
import { asLeaderEpoch, asNodeId, asProducerEpoch } from '../../src/model/ids.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { RecordBatch } from '../../src/records/record_batch.ts';
import { nameById, STALE_CLIENT_MS } from '../../src/replica/admission.ts';
import type { Partition } from '../../src/replica/partition.ts';
import type { PartitionState } from '../../src/replica/partition_state.ts';
import type { ProduceOptions } from '../../src/replica/produce_queue.ts';
import { Refusal } from '../../src/replica/refusal.ts';
import { IN_FLIGHT_MS, MAX_REFUSALS } from '../../src/replica/refused_batches.ts';
import { from, markerOf, NOW } from '../support/log_world.ts';
import {
  NODE,
  PartitionWorld,
  producerBatch,
  SESSION_TIMEOUT_MS,
  stateOf,
} from '../support/partition_world.ts';

const OTHER = asNodeId(2);
const PRODUCER = 7n;
const GAP = 'OUT_OF_ORDER_SEQUENCE_NUMBER';
const BEHIND = 'behind_refused_batch';
const MISSING = 'earlier_batch_missing';
const IDLE_MS = 10_000;

/** A leader of two replicas, which needs both. */
class Leader extends PartitionWorld {
  partition!: Partition;
  producerLimit = 100;
  suspectFits: ProduceOptions['suspectFits'] = [];
  #state = stateOf({ replicas: [NODE, OTHER], isr: [NODE, OTHER] });

  static async start(): Promise<Leader> {
    const world = new Leader();
    const options = { clock: world.clock, limit: () => world.producerLimit, idleMs: () => IDLE_MS };
    world.services = { ...world.services, producerBudget: new ProducerBudget(options) };
    world.partition = world.newPartition({ 'min.insync.replicas': '2' });
    world.log = await world.open({ producerIdExpirationMs: () => 0, config: { maxMessageBytes: 1000 } });
    world.partition.apply(world.#state);
    world.partition.opened(world.log);
    return world;
  }

  change(change: Partial<PartitionState>): void {
    this.#state = { ...this.#state, ...change, partitionEpoch: this.#state.partitionEpoch + 1 };
    this.partition.apply(this.#state);
  }

  elect(leader: typeof NODE, epochs = 1): void {
    this.change({ leader, leaderEpoch: asLeaderEpoch(this.#state.leaderEpoch + epochs) });
  }

  /** Makes the log forget a producer, so that it can't tell which others it has forgotten. */
  forget(producerId = 99n): void {
    assert.equal(this.answer(producerBatch(from(producerId, 0))), 'ok');
    assert.equal(this.log.expireProducers(), 1);
  }

  /** `ok`, the reason of a refusal, or the name of another error. */
  answer(batch: RecordBatch, options: Partial<ProduceOptions> = {}): string {
    const result = this.partition.produce(batch, {
      requiredAcks: -1,
      suspectFits: this.suspectFits,
      ...options,
    });
    if (result instanceof Refusal) return result.reason;
    return failed(result) ? ERROR_NAMES.get(result.code)! : 'ok';
  }

  send(...sequences: number[]): string[] {
    return sequences.map(sequence => this.answer(producerBatch(from(PRODUCER, sequence))));
  }

  /** Sends a batch while a replica is out of sync. */
  refuse(sequence: number): void {
    this.change({ isr: [NODE] });
    assert.deepEqual(this.send(sequence), ['min_isr']);
    this.change({ isr: [NODE, OTHER] });
  }
}

/** Each sends the first batch while a reason to refuse it holds, and then ends the reason. */
const FIRST_BATCHES: Record<string, (world: Leader) => Promise<string | undefined> | string | undefined> = {
  min_isr: world => {
    world.refuse(0);
    return 'min_isr';
  },
  not_leader: world => {
    world.elect(OTHER);
    const [answer] = world.send(0);
    world.elect(NODE);
    return answer;
  },
  log_opening: world => {
    const opening = world.newPartition();
    opening.apply(stateOf());
    return (opening.produce(producerBatch(from(PRODUCER, 0)), { requiredAcks: -1 }) as Refusal).reason;
  },
  isolated: async world => {
    await world.time.advance(2 * SESSION_TIMEOUT_MS);
    world.isControllerSilent = true;
    const [answer] = world.send(0);
    world.isControllerSilent = false;
    return answer;
  },
  sealing: world => {
    const { config } = world.partition;
    const importStatus = { state: 'sealing', owner: 'restore:1' } as NonNullable<typeof config.importStatus>;
    world.partition.config = { ...config, importStatus };
    const [answer] = world.send(0);
    world.partition.config = config;
    return answer;
  },
  follower_disk_full: world => {
    world.cluster.full = [OTHER];
    const [answer] = world.send(0);
    world.cluster.full = [];
    return answer;
  },
  producer_budget: world => {
    world.producerLimit = 0;
    const [answer] = world.send(0);
    world.producerLimit = 100;
    return answer;
  },
  transaction_unverified: world =>
    world.answer(producerBatch(from(PRODUCER, 0)), {
      verify: () => world.admission.refuse('transaction_unverified', 'no coordinator'),
    }),
  unknown_topic_id: world => {
    const refusal = world.admission.unavailable(new Failure(Errors.UNKNOWN_TOPIC_ID, 'no such id'));
    world.admission.answered(nameById(world.partition.topicId, 0), producerBatch(from(PRODUCER, 0)), refusal);
    return refusal.reason;
  },
  CORRUPT_MESSAGE: world => {
    const batch = producerBatch(from(PRODUCER, 0));
    batch.buffer[batch.sizeBytes - 2]! ^= 1;
    return world.answer(batch);
  },
  MESSAGE_TOO_LARGE: world => {
    const record = { timestamp: NOW, key: null, value: Buffer.alloc(600) };
    return world.answer(buildBatch([record, record], from(PRODUCER, 0)));
  },
};

for (const [reason, sendFirst] of Object.entries(FIRST_BATCHES)) {
  test(`no batch overtakes a first one that got ${reason}`, async () => {
    const world = await Leader.start();
    world.forget();
    assert.equal(await sendFirst(world), reason);
    assert.deepEqual(world.send(1, 2, 3, 0, 1, 2), [BEHIND, BEHIND, BEHIND, 'ok', 'ok', 'ok']);
    const counted = Object.fromEntries([...world.admission.counts].filter(([, count]) => count > 0));
    assert.deepEqual(counted, { ...(!(reason in Errors) && { [reason]: 1 }), [BEHIND]: 3 });
  });
}

test('the batches behind a refused one of a known producer get a retriable error, and no others', async () => {
  const world = await Leader.start();
  assert.deepEqual(world.send(0, 2), ['ok', GAP]);
  world.refuse(1);
  assert.deepEqual(world.send(2, 0, 3), [BEHIND, 'ok', BEHIND]);
  assert.equal(world.answer(producerBatch(from(8n, 0))), 'ok');
  assert.equal(world.answer(producerBatch(from(8n, 2))), GAP);
  assert.deepEqual(world.send(1, 3, 2), ['ok', GAP, 'ok']);
});

test('a refused batch that another leader has written holds nothing back', async () => {
  const world = await Leader.start();
  world.elect(OTHER);
  assert.deepEqual(world.send(0), ['not_leader']);
  const leaderEpoch = asLeaderEpoch(1);
  world.log.appendAsFollower(producerBatch({ ...from(PRODUCER, 0), leaderEpoch }).buffer, { leaderEpoch });
  world.elect(NODE);
  assert.deepEqual(world.send(1, 2), ['ok', 'ok']);
});

test('sequence numbers that start over keep their order', async () => {
  const world = await Leader.start();
  world.forget();
  world.refuse(0x7fffffff);
  assert.deepEqual(world.send(0, 0x7fffffff, 0), [BEHIND, 'ok', 'ok']);
});

test('a new epoch does not wait for a batch of the old one, which does not displace its refusal', async () => {
  const world = await Leader.start();
  world.forget();
  const send = (sequence: number) =>
    world.answer(producerBatch({ ...from(PRODUCER, sequence), producerEpoch: asProducerEpoch(1) }));
  world.refuse(0);
  world.change({ isr: [NODE] });
  assert.equal(send(0), 'min_isr');
  world.refuse(0);
  assert.deepEqual([1, 0, 1].map(send), [BEHIND, 'ok', 'ok']);
});

test('only a final answer to the refused batch itself ends the wait for it', async () => {
  const world = await Leader.start();
  world.forget();
  world.refuse(0);
  const verify = () => new Failure(Errors.INVALID_TXN_STATE, 'not in the transaction');
  world.answer(producerBatch(from(PRODUCER, 1)), { verify });
  assert.deepEqual(world.send(2), [BEHIND]);
  world.answer(producerBatch(from(PRODUCER, 0)), { verify });
  assert.deepEqual(world.send(1), ['ok']);
});

test('each attempt that is refused holds its later batches back', async () => {
  const world = await Leader.start();
  for (let attempt = 0; attempt < 3; attempt++) {
    world.refuse(0);
    await world.time.advance(IN_FLIGHT_MS);
    assert.deepEqual(world.send(1, 2), [BEHIND, BEHIND]);
  }
  assert.deepEqual(world.send(0, 1, 2), ['ok', 'ok', 'ok']);
});

test('a batch that its producer has given up costs the next batch one retry', async () => {
  const world = await Leader.start();
  world.refuse(0);
  assert.deepEqual(world.send(1, 2, 1, 2), [BEHIND, BEHIND, 'ok', 'ok']);
  // Java's producer numbers its batches again when it learns of the gap.
  world.refuse(3);
  assert.deepEqual(world.send(4, 4), [BEHIND, GAP]);
});

test('an attempt without the batch that was given up keeps its own order', async () => {
  const world = await Leader.start();
  for (const sequence of [0, 1, 2, 1]) world.refuse(sequence);
  assert.deepEqual(world.send(2, 1, 2), [BEHIND, 'ok', 'ok']);
});

test('a producer that the log does not know continues at once, also at a new leader', async () => {
  const world = await Leader.start();
  assert.deepEqual(world.send(5), ['ok']);
  assert.equal(world.log.expireProducers(), 1);
  world.elect(OTHER);
  world.elect(NODE);
  assert.deepEqual(world.send(6), ['ok']);
});

for (const expirationMs of [86_400_000, 3_000]) {
  test(`an old refusal does not stop a producer that is forgotten after ${expirationMs} ms`, async () => {
    const world = await Leader.start();
    world.producerIdExpirationMs = expirationMs;
    world.elect(OTHER);
    assert.deepEqual(world.send(0), ['not_leader']);
    await world.time.advance(Math.min(expirationMs, IN_FLIGHT_MS) + 1);
    world.elect(NODE);
    assert.deepEqual(world.send(1), ['ok']);
  });
}

test('a broker remembers the latest refusals, and no more than its limit', async () => {
  const world = await Leader.start();
  const refusal = new Refusal('not_leader', 'elsewhere');
  const batch = producerBatch(from(8n, 0));
  const refuseOthers = (prefix: string, count: number) => {
    for (let index = 0; index < count; index++)
      world.admission.answered(`${prefix}-${index}`, batch, refusal);
  };
  world.refuse(0);
  refuseOthers('some', MAX_REFUSALS);
  assert.deepEqual(world.send(1), [BEHIND]);
  refuseOthers('more', 2 * MAX_REFUSALS);
  assert.deepEqual(world.send(2), ['ok']);
});

test('for a client that overtakes: a log that has forgotten no producer asks once for the batches before an unknown one', async () => {
  const world = await Leader.start();
  world.suspectFits = ['gap', 'unknown'];
  assert.deepEqual(world.send(5, 6, 5, 6), [MISSING, BEHIND, 'ok', 'ok']);
  world.cluster.brokerCount = 1;
  assert.equal(world.answer(producerBatch(from(8n, 5))), 'ok', 'no other broker can have refused them');
});

test('for a client that overtakes: a forgotten producer continues at once, except at a new leader', async () => {
  const world = await Leader.start();
  world.suspectFits = ['gap', 'unknown'];
  const continues = (sequence: number, ...answers: string[]) => {
    assert.deepEqual(world.send(...answers.map(() => sequence)), answers);
    assert.equal(world.log.expireProducers(), 1);
  };
  world.forget(PRODUCER);
  continues(1, 'ok');
  world.elect(NODE);
  continues(2, 'ok');
  world.elect(NODE, 2);
  continues(3, MISSING, 'ok');
  world.elect(OTHER);
  world.elect(NODE);
  await world.time.advance(STALE_CLIENT_MS - 1);
  continues(4, MISSING, 'ok');
  await world.time.advance(1);
  continues(5, 'ok');
});

for (const suspectFits of [['gap', 'unknown'], ['gap']] as const)
  test(`a new leader asks once for the batch in a gap, with the suspect fits ${suspectFits}`, async () => {
    const world = await Leader.start();
    world.suspectFits = suspectFits;
    assert.deepEqual(world.send(0), ['ok']);
    world.elect(OTHER);
    world.elect(NODE);
    assert.deepEqual(world.send(2, 1, 2, 4, 4), [MISSING, 'ok', 'ok', MISSING, GAP]);
  });

test('for a client that overtakes: a batch that was given up costs one retry at a new leader too', async () => {
  const world = await Leader.start();
  world.suspectFits = ['gap', 'unknown'];
  assert.deepEqual(world.send(0), ['ok']);
  world.elect(OTHER);
  world.elect(NODE);
  world.refuse(1);
  assert.deepEqual(world.send(2, 2), [BEHIND, GAP]);
});

test('for a client that overtakes: no batch overtakes a refused batch that the broker had no room to remember', async () => {
  const world = await Leader.start();
  world.suspectFits = ['gap', 'unknown'];
  world.forget();
  world.refuse(0);
  const refusal = new Refusal('not_leader', 'elsewhere');
  const batch = producerBatch(from(8n, 0));
  for (let index = 0; index < 2 * MAX_REFUSALS; index++)
    world.admission.answered(`other-${index}`, batch, refusal);
  assert.deepEqual(world.send(1, 0, 1), [MISSING, 'ok', 'ok']);
});

test('a full budget refuses only new producers of clients', async () => {
  const world = await Leader.start();
  assert.deepEqual(world.send(0), ['ok']);
  world.producerLimit = 1;
  assert.equal(world.answer(producerBatch(from(8n, 0))), 'producer_budget');
  assert.deepEqual([...world.send(0, 1), world.answer(producerBatch())], ['ok', 'ok', 'ok']);
  const marker = new RecordBatch(markerOf('ABORT', 4n));
  assert.ok(!failed(world.partition.append(marker, { requiredAcks: -1, origin: 'coordinator' })));
});

test('a full follower keeps out the batches of clients and imports, but no marker', async () => {
  const { cluster, partition } = await Leader.start();
  cluster.full = [OTHER];
  assert.equal((partition.appendImported(producerBatch().buffer) as Refusal).reason, 'follower_disk_full');
  const marker = new RecordBatch(markerOf('ABORT', 4n));
  assert.ok(!failed(partition.append(marker, { requiredAcks: -1, origin: 'coordinator' })));
});
