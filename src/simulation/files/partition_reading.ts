import type { FetchedAnswer } from '../../client/consumer/fetch_request.ts';
import { FetchedRecords } from '../../client/consumer/fetched_records.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../messages/02_list_offsets.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asOffset } from '../../model/ids.ts';
import type { Clock } from '../../model/ports.ts';
import { wait } from '../../model/wait.ts';
import type { Record } from '../../records/record.ts';
import { splitBatches } from '../../records/split_batches.ts';
import type { Task } from './errand.ts';
import type { LeaderRequests } from './leader_requests.ts';
import { type PromisedLog, textOf, type WrittenRecord } from './promises.ts';
import { BATCH_RECORDS } from './sample_writer.ts';

const RETRY_MS = 100;
const WHOLE_BYTES = 1_048_576;
/** Enough for any one batch. */
const PROBE_BYTES = 250;
/** A thorough reading starts at one record in so many. Batches have three, so it meets each place in a batch. */
const PROBE_EVERY = 4;

interface ReadingOptions {
  readonly topic: string;
  readonly isCompacted: boolean;
  readonly isTransactional: boolean;
  /** Undefined for an internal topic, of which only offsets and checksums are known. */
  readonly log: PromisedLog | undefined;
  readonly committedEnd: bigint;
  readonly requests: LeaderRequests;
  readonly clock: Clock;
}

/** One consumer's pass over a partition. It decodes batches without verifying their checksums, as librdkafka does. */
export class PartitionReading {
  readonly #task: Task;
  readonly #options: ReadingOptions;
  /** The records that were acknowledged before the pass, from the confirmed start on. */
  readonly #promised: readonly WrittenRecord[];
  readonly #served = new Set<bigint>();

  constructor(task: Task, options: ReadingOptions) {
    this.#task = task;
    this.#options = options;
    const { log } = options;
    this.#promised = log?.records.filter(({ offset }) => offset >= log.startOffset) ?? [];
  }

  /** @param isThorough whether to seek and to look up times all over the log, which needs all of its indexes */
  async run(isThorough: boolean): Promise<void> {
    const { committedEnd, log } = this.#options;
    const task = this.#task;
    log?.served.clear();
    const committed = this.#promised.filter(({ state }) => state === 'committed');
    const end = log === undefined ? committedEnd : (this.#promised.at(-1)?.offset ?? -1n) + 1n;
    const earliest = await this.#lookUp(EARLIEST_TIMESTAMP);
    const latest = await this.#lookUp(LATEST_TIMESTAMP);
    if (earliest === undefined || latest === undefined) return;
    const start = log?.startOffset ?? 0n;
    // Retention may delete what has expired, which comes first.
    const kept = this.#promised[0]?.state === 'optional' ? (committed[0]?.offset ?? start) : start;
    if (log?.reusedOffset !== undefined) task.found('missing', `offset ${log.reusedOffset} was used twice`);
    if (earliest > kept) task.found('missing', `the log starts at ${earliest} instead of ${kept}`);
    if (latest < end) task.found('missing', `the log ends at ${latest} instead of ${end}`);
    const readable = log === undefined ? end : (committed.at(-1)?.offset ?? -1n) + 1n;
    await this.#scan(earliest, { end: readable < latest ? readable : latest, kept, maxBytes: WHOLE_BYTES });
    this.#checkDeletedKeys();
    if (earliest < start)
      task.found('missing', `the log has forgotten its start ${start}, and has ${earliest}`);
    // Records that are missing have been reported.
    const probes = this.#promised.filter(
      (record, index) =>
        record.offset < readable &&
        index % PROBE_EVERY === 0 &&
        (record.state === 'aborted'
          ? record.offset >= earliest && record.offset < latest
          : this.#served.has(record.offset)),
    );
    for (const { offset } of isThorough ? probes : [])
      await this.#scan(offset, { end: offset + 1n, kept, maxBytes: PROBE_BYTES });
    const timed = probes.filter(record => this.#isDue(record));
    for (const record of isThorough ? timed : timed.slice(-1))
      await this.#checkTime(record.timestamp, record.offset);
    const deleted = log?.records.findLast(({ offset }) => offset < start);
    if (deleted !== undefined && this.#served.has(start)) await this.#checkTime(deleted.timestamp, start);
  }

  /** Repeats a request until it has an answer. @returns undefined if the time is over */
  async #insist<T>(what: string, ask: () => Promise<T | Failure>): Promise<T | undefined> {
    for (; !this.#task.isOver(); await wait(this.#options.clock, RETRY_MS)) {
      const answer = await ask();
      if (!failed(answer)) return answer;
      if (answer.code === Errors.OFFSET_OUT_OF_RANGE) {
        // A consumer would jump to another offset now.
        this.#task.found('missing', `${what}: ${answer.message}`);
        break;
      }
      this.#task.waitsFor(`${what}: ${answer.message}`);
    }
    return undefined;
  }

  async #lookUp(timestamp: bigint): Promise<bigint | undefined> {
    const { requests, topic } = this.#options;
    return (await this.#insist('a lookup', () => requests.lookups.ask(topic, timestamp)))?.offset;
  }

  async #checkTime(timestamp: bigint, expected: bigint): Promise<void> {
    const found = (await this.#lookUp(timestamp)) ?? expected;
    const kind = found < 0n || found > expected ? 'late' : 'wrong';
    // A marker is written after its transaction has ended, so it can be later than the records of the next one.
    const isMarker =
      !this.#promised.some(({ offset }) => offset === found) && expected - found <= BATCH_RECORDS;
    if (found !== expected && !(kind === 'wrong' && this.#options.isTransactional && isMarker))
      this.#task.found(kind, `a lookup by time gives offset ${found} instead of ${expected}`);
  }

  /** Reads until `end` is passed. The whole pass goes on to the last stable offset. */
  async #scan(
    from: bigint,
    { end, kept, maxBytes }: { readonly end: bigint; readonly kept: bigint; readonly maxBytes: number },
  ): Promise<void> {
    const { clock, requests, topic } = this.#options;
    for (let [offset, until] = [from, end]; offset < until; ) {
      const answer = await this.#insist(`a fetch at ${offset}`, () =>
        requests.fetches.ask(topic, { offset, maxBytes }),
      );
      const next = answer && this.#take(answer, { offset, kept });
      if (answer === undefined || next === undefined) return;
      if (maxBytes === WHOLE_BYTES && offset === from && answer.lastStableOffset > until)
        until = answer.lastStableOffset;
      if (next === offset) {
        this.#task.waitsFor(`a fetch at ${offset} gives no records`);
        await wait(clock, RETRY_MS);
      }
      offset = next;
    }
  }

  /** Checks the answer to a fetch. @returns the next position; undefined if a consumer can't go on */
  #take(
    answer: FetchedAnswer,
    { offset, kept }: { readonly offset: bigint; readonly kept: bigint },
  ): bigint | undefined {
    const { isCompacted, log, topic } = this.#options;
    const task = this.#task;
    const bytes = Buffer.concat([answer.records ?? []].flat());
    const { abortedTransactions } = answer;
    const position = asOffset(offset);
    const records = new FetchedRecords({
      name: topic,
      bytes,
      abortedTransactions,
      position,
      checksCrcs: false,
    });
    const served = new Set<bigint>();
    for (let record = records.next(); record !== undefined; record = records.next()) {
      const problem = failed(record)
        ? `bytes that are no records: ${record.message}`
        : log && this.#problemOf(record, log);
      if (problem !== undefined) return void task.found('wrong', `a fetch at ${offset} gives ${problem}`);
      served.add((record as Record).offset);
    }
    let next = offset > kept ? offset : kept;
    for (const batch of splitBatches(bytes).batches) {
      if (!batch.isCrcValid())
        return void task.found('wrong', `the batch at ${batch.baseOffset} is served with a wrong checksum`);
      if (batch.nextOffset <= next) continue;
      if (!isCompacted && (batch.baseOffset > next || batch.recordCount === 0))
        task.found('missing', `offset ${next} is skipped`);
      next = batch.nextOffset;
    }
    const skipped = this.#promised.find(
      each =>
        each.offset >= offset &&
        each.offset < records.position &&
        !served.has(each.offset) &&
        this.#isDue(each),
    );
    if (skipped !== undefined) task.found('missing', `the record at ${skipped.offset} is skipped`);
    for (const each of served) this.#served.add(each);
    for (const each of this.#promised) if (served.has(each.offset)) log!.served.add(each);
    return records.position;
  }

  #problemOf(record: Record, log: PromisedLog): string | undefined {
    const { offset, timestamp } = record;
    const text = textOf({ key: String(record.key), value: record.value && String(record.value) });
    const written = log.records.find(each => each.offset === offset);
    if (written === undefined || textOf(written) !== text) {
      if (log.unanswered.has(text)) return undefined;
      return `${JSON.stringify(text)} at ${offset} instead of ${written === undefined ? 'nothing' : `"${textOf(written)}"`}`;
    }
    if (timestamp !== written.timestamp) return `another timestamp at ${offset}`;
    if (offset < log.startOffset) return `the deleted record at ${offset}`;
    return written.state === 'aborted' ? `the aborted record at ${offset}` : undefined;
  }

  /** Whether a reader must get the record. Compaction may remove tombstones, and values that were replaced. */
  #isDue(record: WrittenRecord): boolean {
    if (record.state !== 'committed') return false;
    return !this.#options.isCompacted || (record.value !== null && this.#lastOf(record.key) === record);
  }

  #lastOf(key: string): WrittenRecord | undefined {
    return this.#options.log!.records.findLast(each => each.key === key);
  }

  #checkDeletedKeys(): void {
    if (!this.#options.isCompacted || this.#task.isOver()) return;
    for (const { key, offset, value } of this.#promised) {
      const last = this.#promised.findLast(each => each.key === key)!;
      if (value !== null && last.value === null && this.#served.has(offset) && !this.#served.has(last.offset))
        this.#task.found(
          'missing',
          `the value at ${offset} is served without its tombstone at ${last.offset}`,
        );
    }
  }
}
