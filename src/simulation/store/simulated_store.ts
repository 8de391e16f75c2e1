import { assert } from '../../model/assert.ts';
import { failed } from '../../model/failure.ts';
import {
  type ByteRange,
  MAX_KEYS_PER_CALL,
  type ObjectPage,
  type ObjectStore,
  type ObjectStores,
  STORE_TIMEOUT_MS,
  StoreFailure,
  type StoreLocation,
} from '../../model/object_store.ts';
import type { Clock, Random } from '../../model/ports.ts';
import { describeLocation, isValidKey } from '../../model/store_location.ts';

type Operation = 'put' | 'get' | 'list' | 'delete';

/** Faults of a simulated store. Chances are from 0 to 1, for each request. */
export interface StoreFaults {
  /** The time that a request takes longer. After 30 s the caller gets a timeout, and the request still takes effect. */
  readonly delayMs?: (operation: Operation, key: string) => number;
  /** The reason with which every request is refused: expired keys, a wrong clock, a bucket that is gone. */
  readonly refusal?: string;
  /** Whether writes are refused for a quota. */
  readonly isFull?: boolean;
  /** The chance of 503 SlowDown. */
  readonly throttleChance?: number;
  /** The chance that a request takes effect, and its connection breaks before the answer. */
  readonly lostAnswerChance?: number;
  /** The chance that a download has a flipped bit, or ends early. */
  readonly wrongBodyChance?: number;
  readonly ignoresConditions?: boolean;
}

const MAX_ONE_WAY_MS = 20;

/** An object store service in a simulated world, with all its buckets and folders. */
export class SimulatedStore {
  /** The objects by their URLs. */
  readonly objects = new Map<string, { readonly bytes: Buffer; readonly modifiedMs: number }>();
  readonly requestCounts: Record<Operation, number> = { put: 0, get: 0, list: 0, delete: 0 };
  faults: StoreFaults = {};
  pageSize = MAX_KEYS_PER_CALL;
  readonly #clock: Clock;
  readonly #random: Random;

  /** @param clock the store's own, which goes on when nodes die: requests on their way still arrive */
  constructor(clock: Clock, random: Random) {
    this.#clock = clock;
    this.#random = random;
  }

  /** The port of the process with this clock. It gets no answers while it is paused or dead. */
  portFor(clock: Clock): ObjectStores {
    return { open: location => this.#open(location, clock) };
  }

  #open(location: StoreLocation, clock: Clock): ObjectStore {
    const url = describeLocation(location);
    const root = location.kind === 's3' ? `s3://${location.bucket}/${location.prefix}` : `${url}/`;
    const running = new Set<(failure: StoreFailure) => void>();
    let closed: StoreFailure | undefined;
    const urlOf = (key: string): string => {
      assert(isValidKey(key), `"${key}" is not a key`);
      return root + key;
    };
    const call = <T>(operation: Operation, key: string, effect: () => T): Promise<T | StoreFailure> =>
      new Promise(resolve => {
        if (closed !== undefined) return resolve(closed);
        const end = (result: T | StoreFailure): void => {
          timeout.cancel();
          running.delete(end);
          resolve(result);
        };
        const timeout = clock.startTimer(STORE_TIMEOUT_MS, () =>
          end(new StoreFailure('unavailable', `Cannot ${operation} ${root}${key}: no answer in time`)),
        );
        running.add(end);
        // The request leaves by the sender's clock, so that a dead process sends nothing.
        clock.startTimer(0, () =>
          this.#clock.startTimer(this.#oneWayMs() + (this.faults.delayMs?.(operation, key) ?? 0), () => {
            const result = this.#serve(operation, root + key, effect);
            clock.startTimer(this.#oneWayMs(), () => end(result));
          }),
        );
      });
    const put: ObjectStore['put'] = (key, bytes, options) =>
      call('put', key, () => this.#put(urlOf(key), bytes, options?.ifAbsent === true));
    return {
      url,
      put,
      upload: async (key, chunks) => {
        const parts: Uint8Array[] = [];
        for await (const chunk of chunks) {
          if (failed(chunk)) return chunk;
          parts.push(chunk);
        }
        return put(key, Buffer.concat(parts));
      },
      get: (key, range) => call('get', key, () => this.#get(urlOf(key), range)),
      list: (prefix, after = '') => call('list', prefix, () => this.#list(root, prefix, after)),
      delete: async keys => {
        for (let at = 0; at < keys.length; at += this.pageSize) {
          const page = keys.slice(at, at + this.pageSize);
          const failure = await call('delete', page[0] ?? '', (): undefined => {
            for (const key of page) this.objects.delete(urlOf(key));
          });
          if (failure !== undefined) return failure;
        }
        return undefined;
      },
      close: () => {
        closed = new StoreFailure('unavailable', `The object store ${url} is closed`);
        for (const end of running) end(closed);
      },
    };
  }

  #serve<T>(operation: Operation, url: string, effect: () => T): T | StoreFailure {
    this.requestCounts[operation]++;
    const { isFull, lostAnswerChance, refusal, throttleChance } = this.faults;
    const cannot = `Cannot ${operation} ${url}`;
    if (refusal !== undefined) return new StoreFailure('refused', `${cannot}: ${refusal}`);
    if (isFull === true && operation === 'put')
      return new StoreFailure('refused', `${cannot}: QuotaExceeded`);
    if (this.#happens(throttleChance)) return new StoreFailure('unavailable', `${cannot}: SlowDown`);
    const result = effect();
    return this.#happens(lostAnswerChance)
      ? new StoreFailure('unavailable', `${cannot}: ECONNRESET`)
      : result;
  }

  #put(url: string, bytes: Uint8Array, ifAbsent: boolean): StoreFailure | undefined {
    if (ifAbsent && this.faults.ignoresConditions !== true && this.objects.has(url)) {
      return new StoreFailure('exists', `Cannot put ${url}: it exists`);
    }
    this.objects.set(url, { bytes: Buffer.from(bytes), modifiedMs: this.#clock.nowMs() });
    return undefined;
  }

  #get(url: string, range: ByteRange | undefined): Buffer | StoreFailure {
    const whole = this.objects.get(url)?.bytes;
    if (whole === undefined) return new StoreFailure('missing', `Cannot get ${url}: it does not exist`);
    const bytes = Buffer.from(
      range === undefined ? whole : whole.subarray(range.position, range.position + range.length),
    );
    if (bytes.length === 0 || !this.#happens(this.faults.wrongBodyChance)) return bytes;
    const at = Math.floor(this.#random.fraction() * bytes.length);
    if (this.#happens(0.5)) return bytes.subarray(0, at);
    bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << Math.floor(this.#random.fraction() * 8)), at);
    return bytes;
  }

  #list(root: string, prefix: string, after: string): ObjectPage {
    const found = [...this.objects]
      .filter(([url]) => url.startsWith(root + prefix) && url > root + after)
      .sort(([a], [b]) => (a < b ? -1 : 1));
    const objects = found.slice(0, this.pageSize).map(([url, { bytes, modifiedMs }]) => ({
      key: url.slice(root.length),
      sizeBytes: bytes.length,
      modifiedMs,
    }));
    return { objects, next: found.length > objects.length ? objects.at(-1)?.key : undefined };
  }

  #oneWayMs(): number {
    return 1 + this.#random.fraction() * MAX_ONE_WAY_MS;
  }

  #happens(chance = 0): boolean {
    return chance > 0 && this.#random.fraction() < chance;
  }
}
