import type { Failure } from '../model/failure.ts';

interface CreationOptions {
  readonly create: () => Promise<Failure | undefined>;
  /** Logs a failure. Called again only when the reason changes, since clients retry many times a second. */
  readonly failed: (failure: Failure) => void;
}

/** Creates an internal topic when it is first needed. Requests that arrive meanwhile wait for the same attempt. */
export class CreationOnDemand {
  readonly #options: CreationOptions;
  #pending: Promise<Failure | undefined> | undefined;
  #lastReason: string | undefined;

  constructor(options: CreationOptions) {
    this.#options = options;
  }

  async run(): Promise<Failure | undefined> {
    this.#pending ??= this.#options.create().finally(() => {
      this.#pending = undefined;
    });
    const failure = await this.#pending;
    if (failure !== undefined && failure.message !== this.#lastReason) {
      this.#lastReason = failure.message;
      this.#options.failed(failure);
    }
    return failure;
  }
}
