import { Program } from '../../conformance/applications/program.ts';
import type { Command } from '../../harness/children.ts';
import { compareSends } from '../../src/checker/stored_sends.ts';
import { placeOf } from '../../src/testing/chaos/compare.ts';
import { type Finding, findingsOf, hasNoPlace, wasTakenForRetry } from './outcome.ts';
import type { StoredRecord } from './stage.ts';

const KEYS = 24;

interface Send {
  readonly topic: string;
  readonly value: string;
  isAcknowledged: boolean;
  /** The places that the client has reported for the records of its call. */
  places: string;
}

/** The producer of a service, and the fate of its records. */
export class Sender {
  readonly program: Program;
  /** The values whose sends have no result yet. */
  readonly pending = new Set<string>();
  /** The reasons of the client's retries. */
  readonly retries = new Set<string>();
  /** `TOPIC-PARTITION BROKER` for the leaders that the client has waited for, if it tells of that. */
  readonly waits = new Set<string>();
  /** A send that fails after this time no longer fails because of the latest event. */
  calmFromMs = Number.POSITIVE_INFINITY;
  readonly #hasKeys: boolean;
  readonly #sends = new Map<string, Send>();
  /** Kind and value of each finding that {@link judge} has returned. */
  readonly #reported = new Set<string>();
  readonly #errors: Finding[] = [];
  #count = 0;

  constructor(
    command: Command,
    { logPath, hasKeys }: { readonly logPath: string; readonly hasKeys: boolean },
  ) {
    this.program = new Program(command, logPath, (event, text) => this.#heard(event, text));
    this.#hasKeys = hasKeys;
  }

  get acknowledgedCount(): number {
    return [...this.#sends.values()].filter(send => send.isAcknowledged).length;
  }

  /** Sends a record to each topic in one call. Neighbouring calls have the same key. */
  send(...topics: string[]): void {
    const number = this.#count++;
    const key = this.#hasKeys ? `customer${Math.floor(number / 2) % KEYS}` : '-';
    const sends = topics.map((topic, at) => ({
      topic,
      value: `${number}.${at}`,
      isAcknowledged: false,
      places: '',
    }));
    if (!this.program.tell(sends.map(({ topic, value }) => `${topic} - ${key} ${value}`).join(';'))) return;
    for (const send of sends) {
      this.#sends.set(send.value, send);
      this.pending.add(send.value);
    }
  }

  #heard(event: string, text: string): void {
    const [, value = '', rest = ''] = /^(\S*) ?(.*)/.exec(text)!;
    if (event === 'retried') this.retries.add(text);
    if (event === 'waits') this.waits.add(text);
    if (event === 'exited') this.pending.clear();
    if (event === 'error' || event === 'exited') this.#errors.push({ kind: 'producer error', detail: text });
    if (event === 'acknowledged' && this.pending.delete(value))
      Object.assign(this.#sends.get(value)!, { isAcknowledged: true, places: rest });
    if (event === 'failed' && this.pending.delete(value))
      this.#errors.push({ kind: 'send failed', detail: rest, isAfter: performance.now() > this.calmFromMs });
  }

  restart(): void {
    this.program.kill();
    this.pending.clear();
    this.retries.clear();
    this.program.start();
  }

  /** To be called when the records of a topic were deleted on purpose. */
  forget(topic: string): void {
    for (const send of this.#sends.values()) if (send.topic === topic) this.#sends.delete(send.value);
  }

  missesAny(stored: readonly StoredRecord[]): boolean {
    return compareSends([...this.#sends.values()], stored).lost.some(
      value => !this.#reported.has(`lost ${value}`),
    );
  }

  /** The findings since the last call. */
  judge(stored: readonly StoredRecord[]): Finding[] {
    const { lost, duplicated, reordered, unsent } = compareSends([...this.#sends.values()], stored);
    const report = (kind: Finding['kind'], values: readonly string[]) => {
      const fresh = values.filter(value => !this.#reported.has(`${kind} ${value}`));
      for (const value of fresh) this.#reported.add(`${kind} ${value}`);
      return findingsOf(kind, fresh, value => this.#trace(value, stored));
    };
    const lostIf = (isCause: (trace: string) => boolean) =>
      lost.filter(value => isCause(this.#trace(value, stored)));
    const lastFailure = this.#errors.findLast(({ kind }) => kind === 'send failed')?.detail;
    const describePending = (value: string) =>
      lastFailure === undefined ? value : `${value}, after the failure: ${lastFailure}`;
    return [
      // A finding describes only its first record, so losses with different causes are findings of their own.
      ...report('lost', lostIf(wasTakenForRetry)),
      ...report('lost', lostIf(hasNoPlace)),
      ...report('lost', lost),
      ...report('stored twice', duplicated),
      ...report('stored out of order', reordered),
      ...report('wrong record', unsent),
      ...findingsOf('producer stands still', [...this.pending], describePending),
      ...this.#errors.splice(0),
    ];
  }

  #trace(value: string, stored: readonly StoredRecord[]): string {
    const found = stored.filter(each => each.value === value).map(placeOf);
    if (found.length > 0) return `${value} at ${found.join(' and ')}`;
    const { topic, places } = this.#sends.get(value)!;
    const place = places.split(',').find(each => each.startsWith(topic));
    if (place === undefined) return `${value}, acknowledged without a place`;
    const other = stored.find(each => placeOf(each) === place);
    return `${value}, acknowledged at ${place}, which has ${other?.value ?? 'no record'}`;
  }
}
