/*
 * The operations of clients and their results, as the checker sees them. A history is built from events in the order
 * of real time: an operation is invoked and, usually, completed. A process runs one operation at a time.
 *
 *     invoked → ok | fail | info; an operation that never completes counts as info
 */

/** The value of a record, unique for its key. */
export type Value = string | number;

/** A record that was sent. `offset` is undefined while it is unknown. */
interface Send {
  readonly key: string;
  readonly value: Value;
  readonly offset: number | undefined;
}

/** The records of one key in the order in which one poll returned them, as `[offset, value]`. */
export interface Poll {
  readonly key: string;
  readonly records: readonly (readonly [offset: number, value: Value])[];
}

/**
 * - `send`: sends records, each on its own.
 * - `poll`: reads records.
 * - `transaction`: sends and reads records. Either all that it sent is committed, or nothing.
 * - `assign`, `subscribe`: the process starts to read elsewhere, so its earlier polls say nothing about later ones.
 */
export type Action = 'send' | 'poll' | 'transaction' | 'assign' | 'subscribe';

/** `ok`: it took effect. `fail`: it certainly did not. `info`: nobody knows. */
export type Outcome = 'ok' | 'info' | 'fail';

export interface Operation {
  /** The position among all operations, in the order of their invocations. */
  readonly index: number;
  readonly process: string;
  readonly action: Action;
  readonly outcome: Outcome;
  /** Positions in the order of all events. `completedAt` is `Infinity` when the operation never completed. */
  readonly invokedAt: number;
  readonly completedAt: number;
  readonly sends: readonly Send[];
  readonly polls: readonly Poll[];
  /** Keys whose assignment changed while the operation ran. */
  readonly rebalanced: ReadonlySet<string> | undefined;
}

interface Invocation {
  readonly type: 'invoke';
  readonly process: string;
  readonly action: Action;
  /** The records that are about to be sent. */
  readonly sends?: readonly { readonly key: string; readonly value: Value }[];
}

export interface Completion {
  readonly type: Outcome;
  readonly process: string;
  /** The offsets of the invocation's sends, in their order; null when unknown. */
  readonly offsets?: readonly (number | null)[];
  readonly polls?: readonly Poll[];
  readonly rebalanced?: readonly string[];
}

export type HistoryEvent = Invocation | Completion;

interface OpenOperation {
  readonly index: number;
  readonly invocation: Invocation;
  readonly invokedAt: number;
}

const NOTHING: readonly never[] = [];

/** Combines events to operations. */
export class History {
  readonly #operations: (Operation | undefined)[] = [];
  readonly #open = new Map<string, OpenOperation>();
  #events = 0;

  get eventCount(): number {
    return this.#events;
  }

  get operationCount(): number {
    return this.#operations.length;
  }

  /** @returns what is wrong with the event, which is then ignored */
  add(event: HistoryEvent): string | undefined {
    const { process: by } = event;
    const open = this.#open.get(by);
    if (event.type === 'invoke') {
      if (open !== undefined) {
        return `process ${by} starts an operation before its last one has ended`;
      }
      const index = this.#operations.push(undefined) - 1;
      this.#open.set(by, { index, invocation: event, invokedAt: this.#events++ });
      return undefined;
    }
    if (open === undefined) return `process ${by} ends an operation that it did not start`;
    const sent = open.invocation.sends?.length ?? 0;
    if (event.offsets !== undefined && event.offsets.length !== sent) {
      return `process ${by} sent ${sent} records, but completes with ${event.offsets.length} offsets`;
    }
    this.#open.delete(by);
    this.#operations[open.index] = operationOf(open, event, this.#events++);
    return undefined;
  }

  /** All operations so far. Those that still run have an unknown outcome. */
  operations(): readonly Operation[] {
    const operations = this.#operations.slice() as Operation[];
    for (const open of this.#open.values()) {
      operations[open.index] = operationOf(
        open,
        { type: 'info', process: open.invocation.process },
        Infinity,
      );
    }
    return operations;
  }
}

function operationOf(
  { index, invocation, invokedAt }: OpenOperation,
  completion: Completion,
  completedAt: number,
): Operation {
  const { rebalanced } = completion;
  return {
    index,
    process: invocation.process,
    action: invocation.action,
    outcome: completion.type,
    invokedAt,
    completedAt,
    sends:
      invocation.sends?.map(({ key, value }, place) => ({
        key,
        value,
        offset: completion.offsets?.[place] ?? undefined,
      })) ?? NOTHING,
    polls: completion.polls ?? NOTHING,
    rebalanced: rebalanced === undefined || rebalanced.length === 0 ? undefined : new Set(rebalanced),
  };
}
