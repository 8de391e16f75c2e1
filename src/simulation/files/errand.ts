/** A broken promise, as a client sees it. */
export interface Finding {
  /** `late` is a lookup by time that has passed over records. */
  readonly kind: 'wrong' | 'missing' | 'late' | 'unavailable';
  /** The topic that the client has used, and the internal ones that may be the cause. */
  readonly topics: readonly string[];
  readonly text: string;
}

/** A task of an {@link Errand}. */
export interface Task {
  /** Whether the time is over, so that the task should not try again. */
  readonly isOver: () => boolean;
  /** Notes why the task has not ended yet. */
  waitsFor(text: string): void;
  found(kind: Finding['kind'], text: string): void;
}

/** Tasks of clients that run side by side. Those that have not ended when the time is over count as unavailable. */
export class Errand {
  readonly #findings: Finding[] = [];
  readonly #waiting = new Map<Task, Finding>();
  readonly #threw: (error: unknown) => void;
  #isOver = false;

  constructor(threw: (error: unknown) => void) {
    this.#threw = threw;
  }

  get isDone(): boolean {
    return this.#waiting.size === 0;
  }

  get findings(): readonly Finding[] {
    return this.#findings;
  }

  /** @param what begins the texts of the findings */
  start(what: string, topics: readonly string[], work: (task: Task) => Promise<void>): void {
    const findingOf = (kind: Finding['kind'], text: string) => ({ kind, topics, text: `${what}: ${text}` });
    const task: Task = {
      isOver: () => this.#isOver,
      waitsFor: text => this.#waiting.set(task, findingOf('unavailable', text)),
      found: (kind, text) => {
        if (!this.#isOver) this.#findings.push(findingOf(kind, text));
      },
    };
    task.waitsFor('no answer');
    work(task).then(() => this.#waiting.delete(task), this.#threw);
  }

  end(): Finding[] {
    this.#isOver = true;
    return [...this.#findings, ...this.#waiting.values()];
  }
}
