import { MAX_IDENTITY_DOCUMENT_BYTES } from '../../model/limits.ts';
import type { Clock, KeySet, Logger, SignatureVerdict, Timer, Web } from '../../model/ports.ts';
import { backoffMs } from '../../model/tasks/backoff.ts';
import { addressProblem, shownAddress } from '../../settings/identity_address.ts';
import type { OauthValidation } from '../../settings/listener_security.ts';

interface KeySourceOptions {
  readonly url: string;
  readonly settings: OauthValidation;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly web: Web;
}

const TIMEOUT_MS = 10_000;
/** Clients can invent ids of keys, so an unknown one makes this node ask the provider only after this time. */
const MIN_EARLY_INTERVAL_MS = 10_000;

/**
 * The public keys of an identity provider. They are read at once and again after the refresh time, after a failure
 * sooner. Until there are new keys, the old ones stay in use.
 */
export class KeySource {
  readonly #options: KeySourceOptions;
  #keys: KeySet | undefined;
  /** Set while the keys are being read. */
  #reading: Promise<void> | undefined;
  /** The timer for the next reading; undefined while one runs. */
  #next: Timer | undefined;
  #failures = 0;
  /** The monotonic time of the last reading for an unknown key. */
  #earlyMs = -Infinity;
  #stopped = false;

  constructor(options: KeySourceOptions) {
    this.#options = options;
    this.#read();
  }

  /** Verifies the signature of a token. */
  async verify(token: string): Promise<SignatureVerdict> {
    if (this.#keys === undefined) await this.#reading;
    const verdict = await this.#verifyNow(token);
    if (verdict !== 'unknown key') return verdict;
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#reading === undefined && nowMs - this.#earlyMs >= MIN_EARLY_INTERVAL_MS) {
      this.#earlyMs = nowMs;
      this.#read();
    }
    await this.#reading;
    return this.#verifyNow(token);
  }

  async #verifyNow(token: string): Promise<SignatureVerdict> {
    return (await this.#keys?.verify(token)) ?? 'unknown key';
  }

  stop(): void {
    this.#stopped = true;
    this.#next?.cancel();
  }

  #read(): void {
    this.#next?.cancel();
    this.#next = undefined;
    this.#reading = this.#readOnce().then(problem => {
      this.#reading = undefined;
      this.#finish(problem);
    });
  }

  #finish(problem: string | undefined): void {
    if (this.#stopped) return;
    const { clock, logger, settings, url } = this.#options;
    const { jwksMaxRetryBackoffMs, jwksRefreshMs, jwksRetryBackoffMs } = settings;
    const source = shownAddress(url);
    if (problem !== undefined && this.#failures === 0) {
      logger.warn('Cannot read the keys that verify tokens. Trying again', { source, error: problem });
    } else if (problem === undefined && this.#failures > 0) {
      logger.info('The keys that verify tokens are there again', { source });
    }
    this.#failures = problem === undefined ? 0 : this.#failures + 1;
    const delayMs =
      problem === undefined
        ? jwksRefreshMs
        : backoffMs(this.#failures, jwksRetryBackoffMs, jwksMaxRetryBackoffMs);
    this.#next = clock.startTimer(delayMs, () => this.#read());
  }

  /** @returns the reason if there are no new keys */
  async #readOnce(): Promise<string | undefined> {
    const { settings, url, web } = this.#options;
    const refused = addressProblem(url, settings.allowedUrls);
    if (refused !== undefined) return refused;
    try {
      const request = {
        url,
        tls: settings.providerTls,
        timeoutMs: TIMEOUT_MS,
        maxBytes: MAX_IDENTITY_DOCUMENT_BYTES,
      };
      const { status, text } = await web.request(request);
      if (status !== 200) return `the answer has the status ${status}`;
      const keys = await web.parseKeySet(text);
      if (keys === undefined) return 'the answer is not a JSON Web Key Set';
      if (keys.size === 0) return 'the answer has no public key that can verify tokens';
      this.#keys = keys;
      return undefined;
    } catch (error) {
      return (error as Error).message;
    }
  }
}
