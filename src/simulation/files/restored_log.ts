import type { Alert } from '../../console/api/alerts.ts';
import { type CopiedLog, highest } from './copied_log.ts';
import type { PromisedLog, WrittenRecord } from './promises.ts';
import type { SampleTopic } from './sample_topics.ts';

/** Compares the acknowledged records of a topic with the copies from which all of its replicas have started. */
export class RestoredLog {
  readonly name: string;
  readonly knownEnd: bigint;
  readonly #kind: SampleTopic['kind'];
  readonly #log: PromisedLog;
  readonly #copies: readonly CopiedLog[];
  /** The records that were acknowledged before the start, and those of them that readers were to get. */
  readonly #written: readonly WrittenRecord[];
  readonly #due: readonly WrittenRecord[];

  constructor({ kind, name }: SampleTopic, log: PromisedLog, copies: readonly CopiedLog[]) {
    this.name = name;
    this.knownEnd = highest(copies.map(({ knownEnd }) => knownEnd));
    this.#kind = kind;
    this.#log = log;
    this.#copies = copies;
    this.#written = [...log.records];
    this.#due = log.records.filter(
      ({ offset, state, value }) => state === 'committed' && value !== null && offset >= log.startOffset,
    );
  }

  /** Whether each copy has the log from its start up to some offset. */
  get lacksOnlyEnds(): boolean {
    return this.#copies.every(copy => {
      const last = this.#due.findLastIndex(record => this.#holds(copy, record));
      const isThere = (record: WrittenRecord) =>
        this.#versionsOf(record).some(each => this.#holds(copy, each));
      return copy.held.size > 0 && last >= 0 && this.#due.slice(0, last).every(isThere);
    });
  }

  /** The first record that the last reader did not get, although a copy holds it. */
  get withheld(): bigint | undefined {
    return this.#missed.find(record => this.#copies.some(copy => this.#holds(copy, record)))?.offset;
  }

  /** The first record that the last reader did not get. @param isKnown whether a file has to show that it existed */
  firstLost({ isKnown }: { readonly isKnown: boolean }): bigint | undefined {
    return this.#missed.find(record => !isKnown || this.#isKnown(record))?.offset;
  }

  /** The first offset that is known to be lost, and that none of these alerts names. */
  firstUnnamed(alerts: readonly Alert[]): bigint | undefined {
    const ranges = alerts.flatMap(({ text }) => [...text.matchAll(/offsets? (\d+)(?: to (\d+))?/g)]);
    const isNamed = (offset: bigint) =>
      ranges.some(([, first, last = first]) => BigInt(first!) <= offset && offset <= BigInt(last!));
    const heldEnd = highest(this.#copies.flatMap(({ held }) => [...held.keys()]));
    return this.#missed.find(each => each.offset > heldEnd && this.#isKnown(each) && !isNamed(each.offset))
      ?.offset;
  }

  /** The new records that were acknowledged with an offset, although a file shows that it was in use. */
  get reusing(): WrittenRecord[] {
    return this.#log.records.filter(each => each.offset < this.knownEnd && !this.#written.includes(each));
  }

  get #missed(): WrittenRecord[] {
    // A tombstone may have expired together with the values that it deletes.
    const isSettled = (each: WrittenRecord) => this.#log.served.has(each) || each.value === null;
    return this.#due.filter(record => !this.#versionsOf(record).some(isSettled));
  }

  /** The record, and the later ones for which compaction may have removed it. */
  #versionsOf(record: WrittenRecord): WrittenRecord[] {
    if (this.#kind !== 'table') return [record];
    return [...this.#written, ...this.#log.records].filter(
      ({ key, timestamp }) => key === record.key && timestamp >= record.timestamp,
    );
  }

  /** The last offset that a reader needs to get the record: in a transaction, that of the marker. */
  #lastNeededFor({ offset }: WrittenRecord): bigint {
    let last = offset;
    while (this.#kind === 'payments' && this.#written.some(each => each.offset === last)) last++;
    return last;
  }

  #isKnown(record: WrittenRecord): boolean {
    return this.#lastNeededFor(record) < this.knownEnd;
  }

  #holds({ held }: CopiedLog, record: WrittenRecord): boolean {
    if (record.offset < this.#log.tieredEnd) return true;
    return held.get(record.offset) === record.timestamp && held.has(this.#lastNeededFor(record));
  }
}
