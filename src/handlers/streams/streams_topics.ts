import type { Clock } from '../../model/ports.ts';

/** Members send heartbeats often while they wait for topics. */
const RETRY_MS = 1_000;
/** An error is told to members that ask again within this time. */
const REMEMBERED_MS = 30_000;

/** The attempts to create the internal topics of Kafka Streams applications: one at a time for each group. */
export class StreamsTopics {
  readonly #clock: Clock;
  /** By group: creations in progress and their errors. Entries end with success, or some time after the last error. */
  readonly #groups = new Map<string, { error: string | undefined; retryAtMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Begins to create topics unless that is under way, and does not wait for them: the members' next heartbeats find them.
   * @returns why the last attempt failed
   */
  create(groupId: string, createTopics: () => Promise<string | undefined>): string | undefined {
    const known = this.#groups.get(groupId);
    if (known !== undefined && known.retryAtMs > this.#clock.monotonicMs()) return known.error;
    const attempt = { error: known?.error, retryAtMs: Number.POSITIVE_INFINITY };
    this.#groups.set(groupId, attempt);
    void createTopics().then(error => {
      attempt.error = error;
      attempt.retryAtMs = this.#clock.monotonicMs() + RETRY_MS;
      this.#clock.startTimer(error === undefined ? 0 : REMEMBERED_MS, () => {
        if (this.#groups.get(groupId) === attempt) this.#groups.delete(groupId);
      });
    });
    return known?.error;
  }
}
