/*
 * The port for object stores: S3 and folders (io/stores/), and a simulated one (simulation/store/).
 *
 * Every call settles within a time limit, and returns its error as a value. Callers retry, with a pause. After a failed
 * write or delete the outcome is unknown: it may have happened, or may still happen later. Objects appear whole or not
 * at all. Stores can return wrong bytes, so callers verify what they read.
 */
import { Errors } from './error_codes.ts';
import { Failure } from './failure.ts';

/** The time that a call may take, beside the time for its bytes. */
export const STORE_TIMEOUT_MS = 30_000;

export interface FolderLocation {
  readonly kind: 'folder';
  readonly path: string;
}

/** Google Cloud Storage has conditional writes of its own. All other servers are `s3`. */
export type S3Provider = 's3' | 'gcs';

export interface S3Location {
  readonly kind: 's3';
  readonly bucket: string;
  /** The text before each key, with its `/` if it needs one. */
  readonly prefix: string;
  /** This and the following fields default to what AWS's SDK finds in the environment and its files. */
  readonly endpoint?: string | undefined;
  readonly region?: string | undefined;
  readonly credentials?: { readonly accessKeyId: string; readonly secretAccessKey: string } | undefined;
  /** Whether the bucket is in the path, not in the host name. The default is true with a custom endpoint. */
  readonly isPathStyle?: boolean | undefined;
  /** The default follows from the endpoint's host. */
  readonly provider?: S3Provider | undefined;
}

export type StoreLocation = FolderLocation | S3Location;

/**
 * - `missing`: the store answers, and has no such object.
 * - `exists`: a put with `ifAbsent` found an object. It may be the caller's own, from an attempt that seemed to fail.
 * - `refused`: an operator must act: credentials, permissions, the clock, a quota, a bucket that is gone.
 * - `unavailable`: a timeout, throttling or a broken connection.
 */
export type StoreFailureKind = 'missing' | 'exists' | 'refused' | 'unavailable';

export class StoreFailure extends Failure {
  readonly kind: StoreFailureKind;

  constructor(kind: StoreFailureKind, message: string) {
    super(Errors.KAFKA_STORAGE_ERROR, message);
    this.kind = kind;
  }
}

export interface ByteRange {
  readonly position: number;
  /** At least 1. */
  readonly length: number;
}

export interface StoredObject {
  readonly key: string;
  readonly sizeBytes: number;
  /** The time of the write, by the store's clock. */
  readonly modifiedMs: number;
}

export interface ObjectPage {
  /** Up to {@link MAX_KEYS_PER_CALL} objects, in the order of their keys. */
  readonly objects: readonly StoredObject[];
  /** The value of `after` for the next page; undefined on the last page. */
  readonly next: string | undefined;
}

/** The keys in one page of a list, and in one request that deletes. */
export const MAX_KEYS_PER_CALL = 1_000;
/** The most bytes that one `get` returns. Larger objects are read in ranges. */
export const MAX_GET_BYTES = 256 * 1024 * 1024;

/** Keys are names joined by `/`. No name is empty, `.` or `..`, and no key is also the folder of another. */
export interface ObjectStore {
  /** The location, for messages. It has no secrets. */
  readonly url: string;
  /** Writes an object durably, in one request. The bytes must not change afterwards. */
  put(
    key: string,
    bytes: Uint8Array,
    options?: { readonly ifAbsent?: boolean },
  ): Promise<StoreFailure | undefined>;
  /**
   * Writes a large object with bounded memory. A failure among the chunks cancels the upload, and is returned. An
   * exception of the source cancels it too, and is thrown. Chunks must not change afterwards.
   */
  upload(key: string, chunks: AsyncIterable<Uint8Array | Failure>): Promise<Failure | undefined>;
  /** Reads an object or a range of it. A range returns fewer bytes, or none, where the object ends. */
  get(key: string, range?: ByteRange): Promise<Buffer | StoreFailure>;
  /** Lists the objects whose keys start with `prefix` and sort after `after`. */
  list(prefix: string, after?: string): Promise<ObjectPage | StoreFailure>;
  /** Deletes any number of objects. A missing one is no error. */
  delete(keys: readonly string[]): Promise<StoreFailure | undefined>;
  /** Fails the calls that are running and all later ones, and closes connections. */
  close(): void;
}

export interface ObjectStores {
  /** Sends no request. Each result has its own connections and limits. */
  open(location: StoreLocation): ObjectStore;
}
