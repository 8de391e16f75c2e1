/** When a request was sent, and when its answer came. */
export interface Span {
  readonly sentMs: number;
  readonly answeredMs: number;
}

/** The fate of a record, as members of a share group know it. */
interface SharedRecord {
  /** When each member got the record last. */
  readonly acquired: Map<string, Span>;
  /** The members that have accepted or rejected the record, whether or not that counted. */
  readonly deciders: Set<string>;
  /** The highest that a member was told. */
  deliveryCount: number;
  /** When a member learned that the record is done, because it was accepted or rejected. */
  doneMs: number | undefined;
  /** Whether the answer to an acknowledgement is missing. */
  isUncertain: boolean;
}

/**
 * The records that the members of a share group got and acknowledged. A record has one owner at a time, comes until it is done or
 * was delivered too often, and never again.
 */
export class ShareLedger {
  readonly #fail: (text: string) => void;
  readonly #deliveryLimit: number;
  /** By partition and offset. */
  readonly #records = new Map<string, SharedRecord>();

  constructor(fail: (text: string) => void, options: { readonly deliveryLimit: number }) {
    this.#fail = fail;
    this.#deliveryLimit = options.deliveryLimit;
  }

  /** A member got a record. */
  acquired(member: string, place: string, deliveryCount: number, { answeredMs, sentMs }: Span): void {
    const known = this.#records.get(place);
    if (known?.doneMs !== undefined && known.doneMs < sentMs) {
      this.#fail(`${member} got ${place}, which was done ${sentMs - known.doneMs} ms before`);
    }
    if (deliveryCount > this.#deliveryLimit) {
      this.#fail(`${member} got ${place} for the ${deliveryCount}th time`);
    }
    const record = known ?? {
      acquired: new Map(),
      deciders: new Set(),
      deliveryCount,
      doneMs: undefined,
      isUncertain: false,
    };
    record.acquired.set(member, { answeredMs, sentMs });
    record.deliveryCount = Math.max(deliveryCount, record.deliveryCount);
    this.#records.set(place, record);
  }

  /** A member accepts or rejects a record. */
  deciding(member: string, place: string): void {
    this.#records.get(place)!.deciders.add(member);
  }

  /** The group has taken what a member said of a record. */
  acknowledged(member: string, place: string, isDone: boolean, { answeredMs, sentMs }: Span): void {
    const record = this.#records.get(place)!;
    const own = record.acquired.get(member)!;
    const since = [...record.acquired].filter(([, later]) => later.sentMs > own.answeredMs);
    const [other, taken] = since.find(([, later]) => later.answeredMs < sentMs) ?? [];
    // The leader takes any acknowledgement of finished records.
    if (taken !== undefined && !since.some(([each]) => record.deciders.has(each))) {
      this.#fail(
        `${member} could acknowledge ${place}, which ${other} had got ${sentMs - taken.answeredMs} ms before, in delivery ${record.deliveryCount}`,
      );
    }
    if (isDone) record.doneMs ??= answeredMs;
  }

  /** Nobody knows whether an acknowledgement has counted. */
  unanswered(place: string): void {
    this.#records.get(place)!.isUncertain = true;
  }

  /** Whether the record need not be delivered any more. */
  isFinished(place: string): boolean {
    const record = this.#records.get(place);
    if (record === undefined) return false;
    // The answers with the last deliveries may be lost.
    return (
      record.doneMs !== undefined || record.isUncertain || record.deliveryCount >= this.#deliveryLimit - 2
    );
  }
}
