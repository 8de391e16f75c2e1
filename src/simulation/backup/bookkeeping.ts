import type { BackupStore } from '../../backup/format/backup_store.ts';
import { isPartial } from '../../backup/read/find_points.ts';
import { type PointOffset, readGroupOffsets } from '../../backup/read/group_offsets.ts';
import type { RestorePoint } from '../../backup/read/restore_point.ts';
import { deleteRecords } from '../../client/admin/records.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { commitOffsets } from '../../client/group/group_offsets.ts';
import { Producer } from '../../client/producer/producer.ts';
import { TransactionalProducer } from '../../client/transaction/transactional_producer.ts';
import { failed, orThrow } from '../../model/failure.ts';
import { asPartitionIndex, offsetAfter } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import { ensureTopic, type ScenarioContext } from '../scenarios/scenario.ts';
import { ClientMachine } from '../workload/client_machine.ts';
import { committedRecords } from './point_contents.ts';
import { SlowSteps } from './slow_steps.ts';

const CLERKS = 3;
const KEYS_PER_CLERK = 12;
const PRODUCER = { lingerMs: 0, maxBlockMs: 4_000, deliveryTimeoutMs: 6_000 };
const QUEUE = { topic: 'queue', partition: asPartitionIndex(0) };
const COMPACTED = {
  'cleanup.policy': 'compact',
  'segment.ms': '300',
  'internal.segment.bytes': '2048',
  'min.cleanable.dirty.ratio': '0',
  'delete.retention.ms': '0',
};

interface Entry {
  readonly clerk: number;
  /** By account: whether it is set to the entry's number, or deleted. */
  readonly changes: ReadonlyMap<number, boolean>;
  outcome: 'aborted' | 'unknown' | 'committed';
}

/**
 * Applications whose data shows whether a restore point is consistent. Each transaction of a clerk writes its number to
 * `journal`, changes the compacted `accounts`, and commits the journal's offset. A worker writes to `queue` without
 * transactions, commits the offset, and deletes the records below it.
 */
export class Bookkeeping {
  readonly #context: ScenarioContext;
  readonly #machine: ClientMachine;
  readonly #steps: SlowSteps;
  readonly #entries: Entry[] = [];

  constructor(context: ScenarioContext) {
    this.#context = context;
    this.#steps = new SlowSteps(context);
    this.#machine = new ClientMachine(context.world, 'office');
  }

  async run(): Promise<void> {
    const admin = {
      client: this.#machine.connect('office'),
      clock: this.#machine.clock,
      world: this.#context.world,
    };
    await ensureTopic(admin, { name: 'journal', partitionCount: CLERKS, configs: {} });
    await ensureTopic(admin, { name: 'accounts', partitionCount: 2, configs: COMPACTED });
    await ensureTopic(admin, { name: QUEUE.topic, partitionCount: 1, configs: {} });
    admin.client.close();
    const clerks = Array.from({ length: CLERKS }, async (_, clerk) => {
      while (!this.#context.isOver()) await this.#runClerk(clerk);
    });
    await Promise.all([...clerks, this.#runWorker()]);
  }

  /** Pauses, but hardly while a broker takes a cut: races with its steps would be rare otherwise. */
  async #pause(): Promise<void> {
    const { random, world } = this.#context;
    this.#steps.attach();
    const isCutNear = () =>
      this.#steps.isCutDelayed ||
      world.brokers.some(({ services }) => {
        const overdueMs = services?.backup?.keeper.overdueMs ?? Infinity;
        return overdueMs > -40 && overdueMs < 30;
      });
    for (let left = random.below(40); left > 0 && !isCutNear(); left--) await wait(this.#machine.clock, 20);
  }

  async #runClerk(clerk: number): Promise<void> {
    const { isOver } = this.#context;
    const transactionalId = `clerk-${clerk}`;
    const client = this.#machine.connect(transactionalId);
    const producer = new TransactionalProducer(client, {
      transactionalId,
      timeoutMs: 8_000,
      protocol: clerk === 0 ? 1 : 2,
      producer: PRODUCER,
    });
    await wait(this.#machine.clock, 200);
    while (!isOver() && (await producer.begin()) === undefined && (await this.#book(clerk, producer, client)))
      await this.#pause();
    client.close();
  }

  /** @returns whether the producer can go on */
  async #book(clerk: number, producer: TransactionalProducer, client: ClusterClient): Promise<boolean> {
    const { random } = this.#context;
    const changes = new Map(
      [0, 1].map(() => [clerk * KEYS_PER_CLERK + random.below(KEYS_PER_CLERK), random.chance(0.6)]),
    );
    const entry: Entry = { clerk, changes, outcome: 'aborted' };
    const value = Buffer.from(String(this.#entries.push(entry) - 1));
    const journal = { topic: 'journal', partition: asPartitionIndex(clerk) };
    const [written, ...others] = await Promise.all([
      producer.send({ ...journal, key: null, value }),
      ...Array.from(changes, ([account, isSet]) =>
        producer.send({
          topic: 'accounts',
          partition: asPartitionIndex(account % 2),
          key: Buffer.from(String(account)),
          value: isSet ? value : null,
        }),
      ),
    ]);
    if (failed(written) || others.some(failed)) return false;
    const offsets = [{ ...journal, offset: offsetAfter(written.offset, 1) }];
    if (failed(await producer.sendOffsets({ groupId: `clerk-${clerk}` }, offsets))) return false;
    if (random.chance(0.02)) await wait(this.#machine.clock, 2_000);
    if (random.chance(0.1)) return (await producer.abort()) === undefined;
    entry.outcome = 'unknown';
    if (failed(await producer.commit())) return false;
    entry.outcome = 'committed';
    // Some applications commit their offsets after the transaction instead.
    await commitOffsets(client, { groupId: `after-${clerk}` }, offsets);
    return true;
  }

  async #runWorker(): Promise<void> {
    const { isOver, random } = this.#context;
    const client = this.#machine.connect('worker');
    const producer = new Producer(client, PRODUCER);
    // A commit that timed out can arrive after later ones, so the worker deletes nothing after that.
    let mayDelete = true;
    for (; !isOver(); await this.#pause()) {
      const written = await producer.send({ ...QUEUE, key: null, value: Buffer.from('task') });
      if (failed(written)) {
        await wait(this.#machine.clock, 200);
        continue;
      }
      const offsets = [{ ...QUEUE, offset: offsetAfter(written.offset, 1) }];
      const startedMs = this.#machine.clock.monotonicMs();
      const refused = await commitOffsets(client, { groupId: 'worker' }, offsets);
      mayDelete &&=
        !failed(refused) && refused.size === 0 && this.#machine.clock.monotonicMs() - startedMs < 5_000;
      if (mayDelete && random.chance(0.3)) await deleteRecords(client, offsets);
    }
    client.close();
  }

  /**
   * @param isFinal whether the restore point must have every committed transaction
   * @throws {Error} if the restore point is not consistent
   */
  async check(store: BackupStore, point: RestorePoint, isFinal: boolean): Promise<void> {
    const read = (topic: string) => committedRecords(store, point, topic);
    const [journal, accounts, queue, stored] = await Promise.all([
      read('journal'),
      read('accounts'),
      read(QUEUE.topic),
      readGroupOffsets(store, point),
    ]);
    const offsets = orThrow(stored);
    const booked = new Map(journal.map(({ offset, value }) => [Number(String(value)), offset]));
    const expected = new Map<number, string | undefined>();
    const ends = new Map<number, bigint>();
    const lacking = new Map<number, number>();
    for (const [number, { changes, clerk, outcome }] of this.#entries.entries()) {
      const offset = booked.get(number);
      if (offset === undefined && outcome === 'committed') lacking.set(clerk, number);
      if (lacking.has(clerk) && (isFinal || offset !== undefined))
        throw new Error(`it lacks transaction ${lacking.get(clerk)}`);
      if (offset === undefined) continue;
      if (outcome === 'aborted') throw new Error(`it has the aborted transaction ${number}`);
      for (const [account, isSet] of changes) expected.set(account, isSet ? String(number) : undefined);
      ends.set(clerk, offset + 1n);
    }
    const found = new Map(accounts.map(({ key, value }) => [Number(String(key)), value?.toString()]));
    for (let account = 0; account < CLERKS * KEYS_PER_CLERK; account++) {
      if (found.get(account) !== expected.get(account))
        throw new Error(
          `account ${account} is ${found.get(account)}, but by the journal ${expected.get(account)}`,
        );
    }
    for (let clerk = 0; clerk < CLERKS; clerk++) {
      const offset = offsetOf(offsets, `clerk-${clerk}`);
      if ((offsetOf(offsets, `after-${clerk}`) ?? 0n) > (offset ?? 0n))
        throw new Error(`clerk ${clerk} has committed an offset after a transaction that is missing`);
      if (offset !== ends.get(clerk))
        throw new Error(`clerk ${clerk} is at offset ${offset}, but by the journal at ${ends.get(clerk)}`);
    }
    checkQueue(point, offsets, queue.length);
  }
}

const offsetOf = (offsets: readonly PointOffset[], id: string) =>
  offsets.find(({ group }) => group === id)?.committedOffset;

function checkQueue(point: RestorePoint, offsets: readonly PointOffset[], recordCount: number): void {
  const ahead = offsets.find(({ committedOffset, offset }) => committedOffset > offset);
  if (ahead !== undefined)
    throw new Error(`group ${ahead.group} is ahead of ${ahead.topic}-${ahead.partition}`);
  // The records that the worker has deleted since the last complete one may never have been copied.
  if (isPartial(point.header)) return;
  const { endOffset = 0n, startOffset = 0n } =
    point.topics.find(({ name }) => name === QUEUE.topic)?.partitions[0] ?? {};
  if ((offsetOf(offsets, 'worker') ?? 0n) < startOffset || BigInt(recordCount) !== endOffset - startOffset)
    throw new Error('the queue lacks records that the worker has not committed');
}
