import type { PartitionRange } from '../log/trash/log_undelete.ts';
import type { BrokerReport, CopyReport, TrashResponse } from '../messages/trash/trash_calls.ts';
import type { TrashPartition } from '../messages/trash/trash_entry.ts';
import { canUndelete, type TrashEntry } from '../metadata/image/trash_image.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { asPartitionIndex, asUuid } from '../model/ids.ts';
import { Pacer } from '../model/pacer.ts';
import { withTimeout } from '../model/tasks/deadline.ts';
import { TaskSlots } from '../model/tasks/task_slots.ts';
import type { TrashParts } from './trash_parts.ts';

/** A call is answered after this time, even if the copies are not ready. */
const PREPARE_WAIT_MS = 2_000;
/**
 * The number of logs that are checked at the same time. Deleted ranges are assembled one by one, to see the space that
 * is left.
 */
const CHECKED_AT_ONCE = 16;

/** Answers other brokers' questions about the copies in this broker's trash. */
export class LocalCopies {
  readonly #parts: TrashParts;
  /** The last attempt to undelete each entry, by the id of the entry. */
  readonly #attempts = new Map<
    string,
    { readonly targetId: string; readonly report: Promise<BrokerReport | Failure> }
  >();

  constructor(parts: TrashParts) {
    this.#parts = parts;
  }

  async measure(): Promise<Pick<TrashResponse, 'sizes'>> {
    const { caughtUp, clock, image, replicas, undelete } = this.#parts;
    await caughtUp();
    await replicas.settled();
    const pacer = new Pacer(clock);
    const sizes: TrashResponse['sizes'][number][] = [];
    for (const entry of image().configs.trash.entries.filter(canUndelete)) {
      const { id: entryId, topicId } = entry;
      for (const partition of entry.partitions) {
        await pacer.turn();
        const { index, rangeStart, rangeEnd } = partition;
        if (entry.kind === 'records') {
          const sizeBytes = await undelete.sizeBytesOf(this.#rangeOf(entry, partition));
          if (sizeBytes !== undefined)
            sizes.push({ entryId, index, sizeBytes: BigInt(sizeBytes), offsets: rangeEnd - rangeStart });
          continue;
        }
        const log = undelete.logOf({ entryId, topicId, index })?.manifest;
        if (log !== undefined)
          sizes.push({ entryId, index, sizeBytes: log.sizeBytes, offsets: log.endOffset - log.startOffset });
      }
    }
    return { sizes };
  }

  /** Checks and holds the copies for one attempt to undelete an entry. */
  async prepare(
    entryId: string,
    targetId: string,
  ): Promise<Pick<TrashResponse, 'isPending' | 'reports'> | Failure> {
    const { caughtUp, clock } = this.#parts;
    if (this.#undeleting(entryId, targetId) === undefined) await caughtUp();
    const entry = this.#undeleting(entryId, targetId);
    // The undelete waits until this broker knows of it, or is fenced: its coordinators would deny the groups' offsets.
    if (entry === undefined) return { isPending: true, reports: [] };
    for (const [id, attempt] of this.#attempts)
      if (this.#undeleting(id, attempt.targetId) === undefined) this.#attempts.delete(id);
    if (!this.#attempts.has(entryId)) this.#attempts.set(entryId, { targetId, report: this.#holdAll(entry) });
    const report = await withTimeout(clock, PREPARE_WAIT_MS, this.#attempts.get(entryId)!.report);
    if (report === undefined) return { isPending: true, reports: [] };
    return failed(report) ? report : { isPending: false, reports: [report] };
  }

  #undeleting(entryId: string, targetId: string): TrashEntry | undefined {
    const entry = this.#parts.image().configs.trash.byId(entryId);
    return entry?.state === 'restoring' && entry.targetId === targetId && !this.#parts.isStopped()
      ? entry
      : undefined;
  }

  async #holdAll(entry: TrashEntry): Promise<BrokerReport | Failure> {
    const { incarnationId, logs, nodeId, replicas, undelete } = this.#parts;
    const { id: entryId, kind, targetId, topicId } = entry;
    const isWanted = () => this.#undeleting(entryId, targetId) !== undefined;
    await replicas.settled();
    const slots = new TaskSlots(() => (kind === 'topic' ? CHECKED_AT_ONCE : 1));
    const hold = async (partition: TrashPartition) => {
      if (!isWanted()) return undefined;
      if (kind === 'topic') return await undelete.hold({ entryId, topicId, index: partition.index });
      return await undelete.assemble(this.#rangeOf(entry, partition), isWanted);
    };
    const own = entry.partitions.filter(partition => partition.replicas.includes(nodeId));
    const results = await Promise.all(own.map(partition => slots.run(() => hold(partition))));
    if (!isWanted()) {
      logs.policy?.filled();
      return new Failure(Errors.BROKER_NOT_AVAILABLE, `Broker ${nodeId} has given up the restore`);
    }
    const copies: CopyReport[] = [];
    for (const result of results) {
      if (failed(result))
        return new Failure(
          Errors.KAFKA_STORAGE_ERROR,
          `Broker ${nodeId} cannot prepare its copy: ${result.message}`,
        );
      if (result !== undefined) copies.push(result);
    }
    return { brokerId: nodeId, incarnationId, hasOfflineDirectory: undelete.hasOfflineDirectory, copies };
  }

  #rangeOf(
    { id: entryId, topic, topicId }: TrashEntry,
    { index, rangeStart, rangeEnd }: TrashPartition,
  ): PartitionRange {
    const { image, replicas } = this.#parts;
    const lineage = image().configs.trash.lineageOf(topicId);
    const liveLog = () => {
      const live = image().topics.byId(asUuid(lineage.at(-1)!));
      const partition = live && replicas.partition(live.name, asPartitionIndex(index));
      return partition === undefined || failed(partition) || partition.topicId !== live?.id
        ? undefined
        : partition.log;
    };
    return { entryId, topic, topicId, index, rangeStart, rangeEnd, lineage, liveLog };
  }
}
