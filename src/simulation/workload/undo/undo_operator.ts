import { alterConfigs } from '../../../client/admin/configs.ts';
import { deleteRecords } from '../../../client/admin/records.ts';
import { createTopics } from '../../../client/admin/topics.ts';
import { undeleteTopic } from '../../../client/admin/trash.ts';
import type { ClusterClient } from '../../../client/cluster_client.ts';
import { commitOffsets, fetchOffsets } from '../../../client/group/group_offsets.ts';
import { partitionKey, type TopicPartition } from '../../../client/topic_partition.ts';
import { DeleteTopics } from '../../../messages/20_delete_topics.ts';
import type { TrashEntry } from '../../../metadata/image/trash_image.ts';
import { Errors } from '../../../model/error_codes.ts';
import { failed } from '../../../model/failure.ts';
import { asOffset, asPartitionIndex } from '../../../model/ids.ts';
import { wait } from '../../../model/wait.ts';
import { ConfigResourceType } from '../../../settings/config_resource.ts';
import type { SeededRandom } from '../../seeded_random.ts';
import type { World } from '../../world/world.ts';
import { SECOND_DIRECTORY } from '../../world/world.ts';
import type { ClientMachine } from '../client_machine.ts';
import { PARTITIONS, UndoRecords } from './undo_records.ts';

const CONFIGS = {
  'min.insync.replicas': '2',
  'internal.segment.bytes': '1024',
  'retention.ms': '86400000',
  // A size limit makes the table invariant follow the topic from its first record on.
  'retention.bytes': '1000000000',
};
const LOWERED = [
  { key: 'retention.ms', operation: 'set', value: '7' },
  { key: 'retention.bytes', operation: 'set', value: '0' },
] as const;
const RETRY_MS = 200;
const RETENTION_CHECK_MS = 1_000;
/** The time for which a topic is written, and for which it stays in the trash, at most. */
const PHASE_MS = 4_000;

/**
 * Deletes a topic while it is written, and undeletes it, again and again; in between, deletes records and undeletes
 * those. Brokers' trash gives way now and then. An undelete that calls itself complete must have every acknowledged
 * record at its offset, and it must be complete unless a copy was taken away. Aborted records never appear.
 */
export class UndoOperator {
  readonly #world: World;
  readonly #machine: ClientMachine;
  readonly #random: SeededRandom;
  readonly #group: string;
  readonly #running: Promise<void>;
  #names = 0;
  #isEnding = false;

  constructor(world: World, machine: ClientMachine, random: SeededRandom) {
    this.#world = world;
    this.#machine = machine;
    this.#random = random;
    this.#group = `undo-${machine.name}`;
    this.#running = this.#run().catch(error => world.fail('The operator threw', error));
  }

  /** Resolves when the last undelete is checked. */
  end(): Promise<void> {
    this.#isEnding = true;
    return this.#running;
  }

  /** Repeats an attempt, each time with a new client like a command, until it has a result. */
  async #until<T>(attempt: (client: ClusterClient) => Promise<T | undefined>): Promise<T> {
    for (;;) {
      const client = this.#machine.connect('operator');
      const result = await attempt(client);
      client.close();
      if (result !== undefined) return result;
      await wait(this.#machine.clock, RETRY_MS);
    }
  }

  #pause(): Promise<void> {
    return wait(this.#machine.clock, PHASE_MS * this.#random.fraction() ** 2);
  }

  #newName(): string {
    return `${this.#group}.${++this.#names}`;
  }

  async #run(): Promise<void> {
    while (!this.#isEnding) {
      const name = this.#newName();
      let topic: Topic | undefined = await this.#until(async client => {
        await createTopics(client, [
          { name, partitionCount: PARTITIONS, replicationFactor: 3, configs: CONFIGS },
        ]);
        return this.#world.image?.topics.byName(name);
      });
      const records = new UndoRecords(this.#world, this.#machine, this.#random);
      while (topic !== undefined && !this.#isEnding) {
        topic = await this.#deleteAndUndelete(topic, records);
        if (topic === undefined || this.#isEnding || this.#random.chance(0.6)) continue;
        await this.#trimAndUndelete(topic, records);
        break;
      }
    }
  }

  /** @returns the undeleted topic, unless it is incomplete */
  async #deleteAndUndelete({ id, name }: Topic, records: UndoRecords): Promise<Topic | undefined> {
    const countLosses = this.#watchDisks();
    const stopWriting = records.write(name);
    await this.#pause();
    const offset = asOffset(records.endOf(0));
    await this.#until(async client => {
      const failures = await commitOffsets(client, { groupId: this.#group }, [{ ...firstOf(name), offset }]);
      return !failed(failures) && failures.size === 0 ? true : undefined;
    });
    await this.#pause();
    const absent = this.#absentFrom({ id, name });
    const deleted = await this.#until(async client => {
      // By id, so that a late request can't delete the undeleted topic.
      await client.request('controller', DeleteTopics, {
        topics: [{ name: null, topicId: id }],
        timeoutMs: 4_000,
      });
      return this.#world.image?.configs.trash.find('topic', id);
    });
    stopWriting();
    await this.#pause();
    const emptied = this.#emptySomeTrash(deleted);
    const entry = await this.#undelete(deleted, this.#random.chance(0.5) ? name : this.#newName());
    const { target, targetId, partitions } = entry;
    for (const { index, problem } of partitions) {
      const spared = deleted.partitions[index]!.inSync.filter(broker => !emptied.includes(broker));
      if (
        problem === '' ||
        (spared.length <= countLosses() && this.#world.coverage.exempts('trash gave way'))
      )
        continue;
      const holders = spared.filter(broker => !absent[index]!.includes(broker));
      if (holders.length <= countLosses() && this.#world.coverage.exempts('missed restore')) continue;
      if (records.endOf(index) === 0n && this.#world.coverage.exempts('empty log')) continue;
      this.#world.fail(`${target}-${index} is incomplete, although nodes ${spared} had it: ${problem}`);
    }
    const { endOffset, problem } = partitions[0]!;
    await this.#checkOffset(target, problem !== '' && endOffset < offset ? endOffset : offset);
    await records.check(entry);
    const configs = await this.#until(async () => {
      const { image } = this.#world;
      return image?.topics.byName(target) && image.configs;
    });
    if (
      configs.of({ type: ConfigResourceType.TOPIC, name: target }).get('retention.ms') !==
      CONFIGS['retention.ms']
    ) {
      this.#world.fail(`${target} was restored without its settings`);
    }
    return partitions.every(each => each.problem === '') ? { id: targetId, name: target } : undefined;
  }

  /**
   * For each partition of an undeleted topic, the brokers that are down and have not taken its log out of their trash.
   */
  #absentFrom({ id, name }: Topic): number[][] {
    const { brokers, image } = this.#world;
    const down = image?.configs.trash.originOf(id) ? brokers.filter(node => !node.isServing) : [];
    return Array.from({ length: PARTITIONS }, (_, index) =>
      down
        .filter(
          ({ disk }) =>
            !['/data', SECOND_DIRECTORY].some(path => disk.namespace.find(`${path}/${name}-${index}`)),
        )
        .map(node => node.id),
    );
  }

  /** @returns a function that counts the brokers which may have lost their trash from now on */
  #watchDisks(): () => number {
    const { brokers, time } = this.#world;
    const [sinceMs, disks] = [time.nowMs, brokers.map(({ diskCount }) => diskCount)];
    return () =>
      brokers.filter((node, at) => node.diskCount > disks[at]! || node.diskTroubleEndMs >= sinceMs).length;
  }

  /** Erases the copies of some brokers, as a full disk does, unless one copy is damaged. @returns these brokers */
  #emptySomeTrash({ topicId }: TrashEntry): number[] {
    const share = this.#random.chance(0.5) ? 0 : 0.6;
    const chosen = this.#world.brokers.filter(node => node.isServing && this.#random.chance(share));
    const lineage = this.#world.image?.configs.trash.lineageOf(topicId) ?? [topicId];
    if (this.#world.flips.some(flip => lineage.includes(flip.topicId) && flip.remains())) return [];
    for (const { services } of chosen) {
      const { logs } = services!.directories.trash;
      for (const folder of logs.folders)
        if (folder.manifest.topicId === topicId && !folder.isBusy) logs.erase(folder);
    }
    return chosen.map(({ id }) => id);
  }

  async #undelete({ id, topic }: TrashEntry, as: string): Promise<TrashEntry> {
    let allowsIncomplete = false;
    const entry = await this.#until(async client => {
      const result = await undeleteTopic(client, { topic, id, as, allowsIncomplete });
      allowsIncomplete ||= failed(result) && result.code === Errors.NOT_ENOUGH_REPLICAS;
      const present = this.#world.image?.configs.trash.byId(id);
      return present?.state === 'restored' ? present : undefined;
    });
    if (!allowsIncomplete && entry.partitions.some(({ problem }) => problem !== ''))
      this.#world.fail(`${as} was restored incompletely without consent`);
    return entry;
  }

  async #checkOffset(topic: string, expected: bigint): Promise<void> {
    const offsets = await this.#until(async client => {
      const fetched =
        (await client.waitForTopic(topic)) ?? (await fetchOffsets(client, this.#group, [firstOf(topic)]));
      return failed(fetched) ? undefined : fetched;
    });
    const found = offsets.get(partitionKey(firstOf(topic)))?.offset;
    if (found !== expected)
      this.#world.fail(`The group has offset ${found} in the restored ${topic}, instead of ${expected}`);
  }

  async #trimAndUndelete({ id, name }: Topic, records: UndoRecords): Promise<void> {
    const end = Number(records.endOf(0));
    if (end === 0) return;
    const countLosses = this.#watchDisks();
    const offset = asOffset(BigInt(1 + this.#random.below(end)));
    const isByRetention = this.#random.chance(0.4);
    const isDone = await this.#until(async client => {
      if (!isByRetention)
        return ![...(await deleteRecords(client, [{ ...firstOf(name), offset }])).values()].some(failed);
      return (
        (await alterConfigs(client, { type: 'topic', name }, [
          LOWERED[this.#random.below(LOWERED.length)]!,
        ])) === undefined
      );
    });
    if (!isDone) return;
    await this.#pause();
    await wait(this.#machine.clock, RETENTION_CHECK_MS);
    const trimmed = this.#world.image?.configs.trash.find('records', id);
    if (trimmed === undefined) return;
    const entry = await this.#undelete(trimmed, this.#newName());
    const incomplete = entry.partitions.find(({ problem }) => problem !== '');
    if (incomplete !== undefined && !(countLosses() > 0 && this.#world.coverage.exempts('trash gave way')))
      this.#world.fail(`${entry.target}-${incomplete.index} is incomplete: ${incomplete.problem}`);
    await records.check(entry);
  }
}

interface Topic {
  readonly id: string;
  readonly name: string;
}

const firstOf = (topic: string): TopicPartition => ({ topic, partition: asPartitionIndex(0) });
