import type { BackupStore } from '../../backup/format/backup_store.ts';
import { readGroupOffsets } from '../../backup/read/group_offsets.ts';
import { loadRestorePoint, type PointTopic, type RestorePoint } from '../../backup/read/restore_point.ts';
import { planRestore } from '../../backup/restore/plan_restore.ts';
import { RestoreRun } from '../../backup/restore/run_restore.ts';
import { alterConfigs } from '../../client/admin/configs.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { readCommitted } from '../../client/consumer/read_committed.ts';
import { fetchOffsets } from '../../client/group/group_offsets.ts';
import { Producer } from '../../client/producer/producer.ts';
import { importOf } from '../../metadata/topic_import.ts';
import { Errors, isRetriable } from '../../model/error_codes.ts';
import { Failure, failed, orThrow } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { SCHEMAS_TOPIC } from '../../model/topic_name.ts';
import { wait } from '../../model/wait.ts';
import type { Record } from '../../records/record.ts';
import { Bookkeeping } from '../backup/bookkeeping.ts';
import { committedRecords } from '../backup/point_contents.ts';
import { BACKUP_URL, copyOfBackup } from '../backup/stored_copy.ts';
import type { Scenario, ScenarioContext } from '../scenarios/scenario.ts';
import type { StoreFaults } from '../store/simulated_store.ts';
import { ClientMachine } from '../workload/client_machine.ts';

const TOPICS = ['journal', 'accounts', 'queue'];
/** Restored topics are compared record by record, so they are not compacted. */
const CONFIGS = new Map([
  ['cleanup.policy', 'delete'],
  ['segment.ms', '3600000'],
]);
/** A default of topics, with a value that changes nothing. */
const CLUSTER_WIDE = { key: 'log.message.timestamp.before.max.ms', value: '9000000000000000000' };
const MAX_PAUSE_MS = 4_000;
const MAX_RUN_MS = 2_000;
const RETRY_MS = 300;
/** The value of records that a client writes to a restored topic. */
const NEW = 'new';

/**
 * Restores at random moments, under new names, into the cluster that has the faults. The command is interrupted and
 * repeated, its store fails, and a client writes too early. Each restore must yield exactly its restore point.
 */
export const RESTORE: Scenario = {
  properties: [
    `backup.url=${BACKUP_URL}`,
    `backup.topics=${TOPICS},!${SCHEMAS_TOPIC}`,
    'backup.interval.ms=1000',
  ],
  run(context) {
    const operator = new RestoreOperator(context);
    const working = Promise.all([operator.books.run(), operator.run(), operator.restoreEverything()]);
    return { check: () => working.then(() => operator.check()) };
  },
};

interface Restore {
  readonly point: RestorePoint;
  readonly names: ReadonlyMap<string, string>;
}

class RestoreOperator {
  readonly books: Bookkeeping;
  readonly #context: ScenarioContext;
  readonly #machine: ClientMachine;
  readonly #restores: Restore[] = [];

  constructor(context: ScenarioContext) {
    this.#context = context;
    this.#machine = new ClientMachine(context.world, 'operator');
    this.books = new Bookkeeping(context);
  }

  async run(): Promise<void> {
    const { isOver, random, world } = this.#context;
    while (!isOver() || this.#restores.length === 0) {
      await wait(this.#machine.clock, MAX_PAUSE_MS * random.fraction());
      const point = await loadRestorePoint(this.#store());
      if (failed(point) || point.topics.length < TOPICS.length) continue;
      const restore = {
        point,
        names: new Map(TOPICS.map(name => [name, `${name}${this.#restores.length}`])),
      };
      this.#restores.push(restore);
      for (const [topic, name] of restore.names) world.starts.noteCopy(name, { starts: world.starts, topic });
      const intruding = this.#writeEarly(restore.names.get('journal')!);
      while (!(await this.#attempt(restore))) await wait(this.#machine.clock, RETRY_MS);
      await intruding;
    }
  }

  /** Restores a point with a cluster-wide setting that was removed since. The cluster is in use, and must not get it. */
  async restoreEverything(): Promise<void> {
    const client = this.#machine.connect('everything');
    const repeat = async <Result>(step: () => Promise<Result | Failure>): Promise<Result> => {
      for (; ; await wait(this.#machine.clock, MAX_RUN_MS)) {
        const result = await step();
        if (!failed(result)) return result;
      }
    };
    const change = (operation: 'set' | 'unset') =>
      repeat(() => alterConfigs(client, { type: 'broker', name: '' }, [{ ...CLUSTER_WIDE, operation }]));
    const again = new Failure(Errors.REQUEST_TIMED_OUT, 'not yet');
    const hasSetting = (settings: readonly { readonly name: string }[]) =>
      settings.some(({ name }) => name === CLUSTER_WIDE.key);
    await change('set');
    const { header } = await repeat(async () => {
      const point = await loadRestorePoint(this.#store());
      return failed(point) || (point.topics.length > 0 && hasSetting(point.metadata.clusterSettings))
        ? point
        : again;
    });
    await change('unset');
    await wait(this.#machine.clock, MAX_RUN_MS);
    const { missing } = await repeat(() =>
      planRestore(client, this.#store(), { sequence: header.sequence, skipsExisting: true }),
    );
    if (missing.settings.some(({ settings }) => hasSetting(settings)))
      this.#context.world.fail(`A restore would set ${CLUSTER_WIDE.key} for the topics that the cluster has`);
    client.close();
  }

  #store(faults: StoreFaults = {}): BackupStore {
    const { random, world } = this.#context;
    return copyOfBackup(world.store, { clock: this.#machine.clock, random, faults });
  }

  /** Runs the command once. @returns whether it has finished */
  async #attempt({ names, point }: Restore): Promise<boolean> {
    const { isOver, random, world } = this.#context;
    const client = this.#machine.connect('restore');
    const store = this.#store({ throttleChance: 0.05, wrongBodyChance: 0.05 });
    const plan = await planRestore(client, store, {
      topics: names,
      configs: CONFIGS,
      sequence: point.header.sequence,
    });
    if (!isOver() && random.chance(0.6))
      this.#machine.clock.startTimer(MAX_RUN_MS * random.fraction() ** 2, () => client.close());
    const watcher = { progress() {}, warn: (text: string) => world.fail(text) };
    const failure = failed(plan) ? plan : await new RestoreRun(plan, { client, store, watcher }).run();
    world.trace.note('operator', 'restore', { topics: [...names.values()], failure: failure?.message });
    // A topic can't be created while all brokers are fenced.
    const canPass =
      failure === undefined ||
      isRetriable(failure.code) ||
      failure.code === Errors.INVALID_REPLICATION_FACTOR;
    if (!canPass && !client.isClosed) world.fail(`A restore failed for good: ${failure}`);
    client.close();
    return failure === undefined;
  }

  /** Writes to a topic from its creation on, until a record is accepted. */
  async #writeEarly(topic: string): Promise<void> {
    const client = this.#machine.connect('early');
    const record = { topic, partition: asPartitionIndex(0), key: null, value: Buffer.from(NEW) };
    const options = { lingerMs: 0, maxBlockMs: 4_000, deliveryTimeoutMs: 6_000 };
    while (failed(await new Producer(client, options).send(record)))
      await wait(this.#machine.clock, RETRY_MS);
    client.close();
  }

  async check(): Promise<void> {
    const client = this.#machine.connect('auditor');
    const store = this.#store();
    const checks = this.#restores.map(async ({ names, point }) => {
      await this.books.check(store, point, false);
      for (const topic of point.topics) {
        const name = names.get(topic.name)!;
        await checkRecords(client, { ...topic, name }, await committedRecords(store, point, topic.name));
        this.#checkReplicas({ ...topic, name }, point);
      }
      for (const { group, offset, partition, topic } of orThrow(await readGroupOffsets(store, point))) {
        const place = { topic: names.get(topic)!, partition: asPartitionIndex(partition) };
        const [found] = orThrow(await fetchOffsets(client, group, [place])).values();
        if (found?.offset !== offset)
          throw new Error(`${group} is at ${found?.offset} of ${place.topic}, not at ${offset}`);
      }
    });
    await Promise.all(checks);
    client.close();
  }

  #checkReplicas({ name, partitions }: PointTopic, { metadata }: RestorePoint): void {
    for (const { id, services } of this.#context.world.brokers) {
      for (const { endOffset, index, leaderEpoch, startOffset } of partitions) {
        const replica = services!.replicas.partition(name, asPartitionIndex(index));
        if (failed(replica) || !replica.isr.some(each => each === id)) continue;
        if (importOf(services!.metadata.image.configs, name) !== undefined) continue;
        const place = `${replica.name} on broker ${id}`;
        if (replica.log!.endOffset < endOffset) throw new Error(`${place} ends before ${endOffset}`);
        if (replica.log!.logStartOffset < startOffset)
          throw new Error(`${place} starts before ${startOffset}`);
        if (replica.leaderEpoch <= leaderEpoch) throw new Error(`The leader epoch of ${place} went back`);
        for (const { batches, producerId } of replica.log!.producers) {
          if (
            producerId < metadata.nextProducerId &&
            !batches.some(({ lastOffset }) => lastOffset >= endOffset)
          )
            throw new Error(`${place} remembers producer ${producerId} of the backup`);
        }
      }
    }
  }
}

async function checkRecords(
  client: ClusterClient,
  { name, partitions }: PointTopic,
  expected: readonly Record[],
): Promise<void> {
  const places = partitions.map(({ index }) => ({ topic: name, partition: asPartitionIndex(index) }));
  const found = orThrow(await readCommitted(client, places))
    .filter(
      ({ offset, partition, value }) => String(value) !== NEW || offset < partitions[partition]!.endOffset,
    )
    .sort((one, other) => one.partition - other.partition);
  const text = (record: Pick<Record, 'key' | 'offset' | 'timestamp' | 'value'> | undefined) =>
    record === undefined
      ? 'nothing'
      : `${record.key}=${record.value} at ${record.offset} of ${record.timestamp}`;
  for (let at = 0; at < Math.max(found.length, expected.length); at++) {
    if (text(found[at]) !== text(expected[at]))
      throw new Error(`${name} has ${text(found[at])} instead of ${text(expected[at])}`);
  }
}
