import type { TrashAnswer, TrashRequest, TrashResponse } from '../messages/trash/trash_calls.ts';
import { canUndelete, type TrashEntry } from '../metadata/image/trash_image.ts';
import { allowsSupplements, trashRetentionMs } from '../metadata/trash_rules.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { groupBy } from '../model/group_by.ts';
import { withTimeout } from '../model/tasks/deadline.ts';
import type { TrashCall } from '../peers/calls/trash_calls.ts';
import { TRASH_CALLS } from '../peers/calls/trash_calls.ts';
import { LocalCopies } from './local_copies.ts';
import { RangeReports } from './range_reports.ts';
import type { TrashParts } from './trash_parts.ts';

/** The latest time that a `Date` can have. */
const LAST_DATE_MS = 8.64e15;

/**
 * The trash of the whole cluster, as this broker serves it to clients. It keeps no state of an undelete, so a client may
 * repeat its call at any broker.
 */
export class ClusterTrash {
  readonly #parts: TrashParts;
  readonly local: LocalCopies;
  readonly ranges: RangeReports;

  constructor(parts: TrashParts) {
    this.#parts = parts;
    this.local = new LocalCopies(parts);
    this.ranges = new RangeReports(parts);
  }

  async find(entryId: string): Promise<TrashEntry | undefined> {
    await this.#parts.caughtUp();
    return this.#parts.image().configs.trash.byId(entryId);
  }

  /** Lists entries, newest first, with the largest copy of each partition that a running broker has. */
  async list(isWanted: (topic: string) => boolean): Promise<TrashAnswer> {
    const { caughtUp, image, settings } = this.#parts;
    await caughtUp();
    const wanted = image().configs.trash.entries.filter(entry => canUndelete(entry) && isWanted(entry.topic));
    const answers =
      wanted.length === 0 ? [] : await this.#askAll({ operation: 'measure' }, this.local.measure());
    const sizes = groupBy(
      answers.flatMap(answer => (failed(answer) ? [] : answer.sizes)),
      size => size.entryId,
    );
    const entries = wanted.reverse().map(({ id, kind, topic, changedMs, partitions }) => {
      const rising = (sizes.get(id) ?? []).toSorted((one, other) => Number(one.offsets - other.offsets));
      const largest = [...new Map(rising.map(size => [size.index, size])).values()];
      return {
        id,
        kind,
        topic,
        deletedMs: changedMs,
        expiresMs: BigInt(Math.min(Number(changedMs) + settings().trashRetentionMs, LAST_DATE_MS)),
        partitionCount: partitions.length,
        missingPartitions: Math.max(0, partitions.length - largest.length),
        sizeBytes: largest.reduce((sum, size) => sum + size.sizeBytes, 0n),
        offsets: largest.reduce((sum, size) => sum + size.offsets, 0n),
      };
    });
    return { entries, retentionMs: BigInt(Math.min(trashRetentionMs(image(), settings()), LAST_DATE_MS)) };
  }

  async purge(entryId: string): Promise<TrashAnswer | Failure> {
    const { askController } = this.#parts;
    const supplementId = this.#separateSupplementOf(entryId);
    // The base goes last, since a client that repeats the call takes its absence for success.
    const answer = supplementId && (await askController({ operation: 'remove', entryId: supplementId }));
    return failed(answer) ? answer : await askController({ operation: 'remove', entryId });
  }

  /** The id of an entry's supplement, if the controller may take that for an entry by itself. */
  #separateSupplementOf(entryId: string): string | undefined {
    const image = this.#parts.image();
    const entry = allowsSupplements(image) ? undefined : image.configs.trash.byId(entryId);
    return entry && image.configs.trash.supplementIdOf(entry);
  }

  /** Takes an undelete as far as it gets in a few seconds. */
  async undelete({ allowsIncomplete, entryId, target }: TrashRequest): Promise<TrashAnswer | Failure> {
    const { askController, caughtUp } = this.#parts;
    if (this.#separateSupplementOf(entryId) !== undefined) {
      return new Failure(
        Errors.UNSUPPORTED_VERSION,
        'A node runs an older release, which would restore only a part of these records. Try again. If that lasts, finish the upgrade or the rollback first',
      );
    }
    const begun = await askController({ operation: 'begin', entryId, target });
    if (failed(begun) || begun.undeleted.length > 0) return begun;
    const attempt = { entryId, target, targetId: begun.targetId };
    // Brokers without a replica are asked too: their group coordinators must know of the undelete before consumers do.
    const answers = await this.#askAll(
      { operation: 'prepare', ...attempt },
      this.local.prepare(entryId, begun.targetId),
    );
    if (answers.some(answer => !failed(answer) && answer.isPending)) return { isPending: true };
    const reports = answers.flatMap(answer => (failed(answer) ? [] : answer.reports));
    const committed = await askController({ operation: 'commit', ...attempt, allowsIncomplete, reports });
    if (!failed(committed)) {
      await caughtUp();
      return committed;
    }
    const cancelled = await askController({ operation: 'cancel', ...attempt });
    // Only the response to the commit was lost.
    if (!failed(cancelled) && cancelled.undeleted.length > 0) return cancelled;
    if (committed.code !== Errors.REPLICA_NOT_AVAILABLE) return committed;
    return answers.filter(failed).find(({ code }) => code === Errors.KAFKA_STORAGE_ERROR) ?? committed;
  }

  /** Asks all running brokers. @param own the answer of this one */
  async #askAll<Answer>(
    call: TrashCall<'toBrokers'>,
    own: Promise<Answer | Failure>,
  ): Promise<(Answer | TrashResponse | Failure)[]> {
    const { askBroker, clock, image, nodeId } = this.#parts;
    const others = [...image().cluster.brokers.values()].filter(({ id, fenced }) => !fenced && id !== nodeId);
    const [answer, answers] = await Promise.all([
      withTimeout(clock, TRASH_CALLS.toBrokers[call.operation].timeoutMs, own),
      Promise.all(others.map(({ id }) => askBroker(id, call))),
    ]);
    return [answer ?? new Failure(Errors.REQUEST_TIMED_OUT, `Broker ${nodeId} is busy`), ...answers];
  }
}
