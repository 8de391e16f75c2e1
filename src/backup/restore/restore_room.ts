import { describeLogDirs, type LogDirs } from '../../client/admin/cluster.ts';
import { describeConfigs } from '../../client/admin/configs.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import type { TopicPartition } from '../../client/topic_partition.ts';
import { reserveOf } from '../../log/space/directory_room.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { NodeId } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import { BROKER_SETTINGS } from '../../settings/tables.ts';

/** Multiples of a disk's reserve that stay free. Brokers erase their trash below two, and refuse records below one. */
const KEPT_RESERVES = { inUse: 3, empty: 1 };
const RESERVE_KEY = 'log.dir.reserve.bytes';
/** A broker that answers no sooner is taken for dead. */
const TIMEOUT_MS = 3_000;
const MEASURE_EVERY_MS = 1_000;

interface BrokerRoom {
  /** The room of its fullest disk when it was measured, less what was sent since. */
  leftBytes: number;
  measuredMs: number;
  /** The size of the requests on their way. */
  sendingBytes: number;
  reserveSetting?: number;
}

/** The space that a restore may take on the brokers' disks, without harm to the topics and the trash that they have. */
export class RestoreRoom {
  readonly #client: ClusterClient;
  readonly #keptReserves: number;
  readonly #brokers = new Map<NodeId, BrokerRoom>();

  constructor(client: ClusterClient, { isInUse }: { readonly isInUse: boolean }) {
    this.#client = client;
    this.#keptReserves = isInUse ? KEPT_RESERVES.inUse : KEPT_RESERVES.empty;
  }

  /** The room of all brokers that answer, and the space that some partitions take there already. */
  async survey(partitions: readonly TopicPartition[]): Promise<{ freeBytes: number; usedBytes: number }> {
    const answers = await Promise.all(
      [...this.#client.metadata.brokers.keys()].map(id => this.#measure(id, partitions)),
    );
    const disks = answers.flat();
    const sum = (numbers: number[]) => numbers.reduce((total, each) => total + each, 0);
    return {
      freeBytes: disks.length === 0 ? Infinity : sum(disks.map(({ roomBytes }) => Math.max(0, roomBytes))),
      usedBytes: sum(
        disks.flatMap(({ topics }) =>
          topics.flatMap(each => each.partitions.map(({ partitionSize }) => Number(partitionSize))),
        ),
      ),
    };
  }

  /**
   * Sends records once all in-sync replicas of their partition have room for them.
   * @param waits called before each pause with the reason; its failure ends the wait
   */
  async use<Result>(
    partition: TopicPartition,
    sizeBytes: number,
    { send, waits }: { send: () => Promise<Result>; waits: (disk: string) => Failure | undefined },
  ): Promise<Result | Failure> {
    const client = this.#client;
    if (sizeBytes === 0) return await send();
    for (;;) {
      const taken: BrokerRoom[] = [];
      let full: string | undefined;
      for (const id of client.metadata.partition(partition)?.isr ?? []) {
        full = await this.#take(id, partition, sizeBytes);
        if (full !== undefined) break;
        taken.push(this.#roomOf(id));
      }
      const result = full === undefined ? await send() : undefined;
      for (const room of taken) room.sendingBytes -= sizeBytes;
      if (full === undefined) return result!;
      await wait(client.ports.clock, MEASURE_EVERY_MS);
      const failure = waits(full) ?? (await client.refreshMetadata());
      if (failure !== undefined) return failure;
    }
  }

  /** @returns the disk, if it lacks the room */
  async #take(id: NodeId, partition: TopicPartition, sizeBytes: number): Promise<string | undefined> {
    const { clock } = this.#client.ports;
    const room = this.#roomOf(id);
    if (room.leftBytes < sizeBytes || clock.monotonicMs() - room.measuredMs > MEASURE_EVERY_MS) {
      const disks = await this.#measure(id, [partition]);
      const own = disks.find(({ topics }) => topics.length > 0);
      if (own !== undefined && own.roomBytes - room.sendingBytes < sizeBytes)
        return `${own.logDir} on broker ${id}`;
      room.leftBytes = Math.min(...disks.map(({ roomBytes }) => roomBytes)) - room.sendingBytes;
      room.measuredMs = clock.monotonicMs();
    }
    room.leftBytes -= sizeBytes;
    room.sendingBytes += sizeBytes;
    return undefined;
  }

  #roomOf(id: NodeId): BrokerRoom {
    if (!this.#brokers.has(id)) this.#brokers.set(id, { leftBytes: 0, measuredMs: 0, sendingBytes: 0 });
    return this.#brokers.get(id)!;
  }

  /** The working disks of a broker; none if it does not answer. */
  async #measure(
    id: NodeId,
    partitions: readonly TopicPartition[],
  ): Promise<(LogDirs[number] & { roomBytes: number })[]> {
    const disks = await describeLogDirs(this.#client, id, partitions, TIMEOUT_MS);
    if (failed(disks)) return [];
    const room = this.#roomOf(id);
    const setting = room.reserveSetting ?? (await this.#readReserve(id));
    room.reserveSetting = setting;
    return disks
      .filter(({ errorCode }) => errorCode === Errors.NONE)
      .map(disk => {
        const keptBytes = this.#keptReserves * reserveOf(setting, Number(disk.totalBytes));
        // Some file systems report no size.
        return {
          roomBytes: disk.totalBytes > 0n ? Number(disk.usableBytes - disk.trashBytes) - keptBytes : Infinity,
          ...disk,
        };
      });
  }

  /** The default counts if the caller may not read the broker's settings. */
  async #readReserve(id: NodeId): Promise<number> {
    const all = await describeConfigs(this.#client, [{ type: 'broker', name: String(id) }], {
      keys: [RESERVE_KEY],
    });
    const entries = failed(all) ? all : all[0]!;
    return Number(
      (failed(entries) ? undefined : entries[0]?.value) ?? BROKER_SETTINGS[RESERVE_KEY].defaultText,
    );
  }
}
