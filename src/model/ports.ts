/*
 * The ports: everything outside that the pure modules can reach. A broker gets them in its constructor, from io/ or, in
 * a simulated world, from simulation/. There are no defaults, so code without a port can't use what is behind it.
 */

import type { TlsSettings } from './security.ts';

/** A pending call of {@link Clock.startTimer}. */
export interface Timer {
  /** Cancels the call. Has no effect after it. */
  cancel(): void;
}

export interface Clock {
  /**
   * Wall-clock time in whole milliseconds since 1970. It may jump in both directions: use it for what is stored or
   * shown.
   */
  nowMs(): number;
  /**
   * The wall-clock time by which things may be deleted or expire. Undefined while a node doubts its clock: then nothing
   * is old.
   */
  trustedNowMs(): number | undefined;
  /** The machine's own wall-clock time, on a clock whose {@link nowMs} corrects it. */
  machineNowMs?(): number;
  /** Like {@link monotonicMs}, but coarser, slower to read, and including the time for which the machine slept. */
  uptimeMs?(): number;
  /**
   * Milliseconds since an arbitrary start, with fractions. It never goes back: use it for durations and deadlines.
   */
  monotonicMs(): number;
  /** Calls `callback` once after `delayMs` (0 or more), never synchronously. */
  startTimer(delayMs: number, callback: () => void): Timer;
  /** Calls `callback` once the events that are ready now have been handled. Unlike a timer, that adds no wait. */
  afterTurn(callback: () => void): void;
}

export interface Random {
  /** Uniform in [0, 1). */
  fraction(): number;
  /** Random bytes. Those of the real port are unpredictable. */
  bytes(count: number): Uint8Array;
}

/** Receives the events of a connection. `closed` is the last one. */
export interface ConnectionHandler {
  /** Bytes arrived. The chunk is overwritten after the call, so copy what has to stay. */
  data(chunk: Buffer): void;
  /**
   * Memory where the next bytes belong, if that is known. A connection may ask after {@link data} and read into it. Then
   * the next chunk is its start, and needs no copy.
   */
  room?(): Buffer | undefined;
  /** All bytes have been sent, after {@link Connection.unsentBytes} was above 0. */
  drained(): void;
  /** The connection ended: one side closed it, or it broke with `error`. */
  closed(error?: Error): void;
}

/**
 * A part of a file that a connection of the same host can send without reading it into the memory of the process. The
 * file stays open until {@link release}. Bytes that change before they are sent are sent changed.
 */
export interface FileRange {
  readonly byteLength: number;
  /** To be called once, when the range was sent or is not needed any more. */
  release(): void;
}

/** A stream of bytes in both directions between two nodes. */
export interface Connection {
  readonly remoteHost: string;
  readonly remotePort: number;
  /** Bytes given to {@link write} that the network has not accepted yet. Those of files are not in memory. */
  readonly unsentBytes: number;
  /** Whether the system sends parts of files by itself, which costs less than to read them. */
  readonly sendsFiles: boolean;
  /**
   * The subject of a client's certificate, once the handshake has verified it. Undefined without TLS, before the first
   * bytes arrive, and if the peer presented none.
   */
  readonly peerSubject?: string | undefined;
  /** Sends the chunks in order. They are not copied, so they must not change before they are sent. */
  write(chunks: readonly (Uint8Array | FileRange)[]): void;
  /**
   * Stops the calls of `data`, after at most one more, so that the peer has to slow down. {@link resume} continues
   * them.
   */
  pause(): void;
  resume(): void;
  /** Sends what was written, then closes. */
  close(): void;
  /** Closes at once and drops what was not sent. */
  destroy(): void;
}

export interface Listener {
  /** The port on which it listens: if 0 was requested, the one that the system chose. */
  readonly port: number;
  /** Undefined without TLS. */
  readonly tls?: ListenerTls | undefined;
  /** Accepts no more connections. Open ones stay. */
  close(): Promise<void>;
}

/** The certificates of a listener. The host watches their files, and uses new ones for new connections. */
export interface ListenerTls {
  /** The certificates in use, the own one first. */
  readonly certificates: readonly CertificateFacts[];
  /** Why the newest files or settings are not in use; undefined if they are. */
  readonly problem: string | undefined;
  /** Tries settings without using them. @throws {NetworkError} when they can't be used */
  check(settings: TlsSettings): Promise<void>;
  /**
   * Uses other settings for new connections. Open ones stay.
   * @throws {NetworkError} when the settings can't be used. The old ones stay in use until the new files are right
   */
  change(settings: TlsSettings): Promise<void>;
}

export interface CertificateFacts {
  /** The distinguished name, as in RFC 2253. */
  readonly subject: string;
  /** Wall-clock milliseconds. */
  readonly validUntilMs: number;
}

/** The file descriptors that incoming connections may take. The rest is for files and other nodes. */
export interface ConnectionBudget {
  /** The limit of open files of the process. */
  readonly limit: number;
  readonly clients: number;
  /** Connections above a limit that may still turn out to be another node's. */
  readonly doubted: number;
}

export interface Network {
  /** Undefined if connections take no file descriptors. */
  readonly connectionBudget?: ConnectionBudget | undefined;
  /**
   * Accepts connections on `host:port` (port 0: any free one). `accept` returns the handler for each.
   *
   * With `tls`, `accept` is called before the handshake, and a connection whose handshake fails ends with an error.
   * @throws {NetworkError} when the address is not available, with `code` EADDRINUSE, EADDRNOTAVAIL, EACCES…, or when a
   *   certificate can't be used, with `code` ETLS
   */
  listen(
    host: string,
    port: number,
    accept: (connection: Connection) => ConnectionHandler,
    tls?: TlsSettings,
  ): Promise<Listener>;
  /**
   * Connects to `host:port`, with `tls` up to the end of the handshake. `attach` returns the handler for the connection.
   * @throws {NetworkError} when there is no connection within `timeoutMs`, with `code` ECONNREFUSED, ETIMEDOUT…, or ETLS
   *   when the handshake fails
   */
  connect(
    host: string,
    port: number,
    timeoutMs: number,
    attach: (connection: Connection) => ConnectionHandler,
    tls?: TlsSettings,
  ): Promise<Connection>;
  /** The addresses of a host name; none when it is unknown. */
  addressesOf(name: string): Promise<readonly string[]>;
}

/** An error of the network. `code` is the system's name for it (`ECONNREFUSED`). */
export class NetworkError extends Error {
  override readonly name = 'NetworkError';
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

export interface WebRequest {
  /** An address with `https://` or `http://`; or `file://`, whose file is the answer. */
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The stores for `https://`; without them, the certificates that Node trusts count. */
  readonly tls?: TlsSettings | undefined;
  /** Sent with POST. Without it, the request is a GET. */
  readonly body?: string;
  readonly timeoutMs: number;
  /** The largest answer that is accepted. */
  readonly maxBytes: number;
}

export interface WebAnswer {
  /** The status of HTTP; 200 for files. Redirects are not followed. */
  readonly status: number;
  readonly text: string;
}

/** Gets documents such as the keys and tokens of identity providers. */
export interface Web {
  /** @throws {NetworkError} when there is no answer in time, or a larger one, with `code` EWEB */
  request(request: WebRequest): Promise<WebAnswer>;
  /** Reads the document with a provider's keys. @returns undefined if it is not a JSON Web Key Set */
  parseKeySet(text: string): Promise<KeySet | undefined>;
  /** Signs a URL with this machine's AWS credentials, and sends nothing to it. @throws if there are none */
  presign?(request: UrlToSign): Promise<{ readonly url: string; readonly lifetimeMs: number }>;
}

export interface UrlToSign {
  readonly url: string;
  readonly service: string;
  readonly region: string;
  readonly lifetimeMs: number;
}

export type SignatureVerdict = 'valid' | 'invalid' | 'unknown key';

/** The public keys of an identity provider. */
export interface KeySet {
  /** The number of keys that can verify tokens. */
  readonly size: number;
  /** Verifies the signature of a JSON Web Token, but not its claims. Never rejects. */
  verify(token: string): Promise<SignatureVerdict>;
}

/** A file that is open for reading and, except in the mode `read`, for writing. Positions and sizes are in bytes. */
export interface DiskFile {
  readonly path: string;
  /** The size after the last write or truncation through this handle. */
  readonly sizeBytes: number;
  /**
   * Writes the chunks one after another at `position`, into the system's cache: they are durable only after {@link
   * sync}. After an error the content from `position` on is unknown.
   * @throws {DiskError}
   */
  write(position: number, chunks: readonly Uint8Array[]): void;
  /**
   * Reads up to `length` bytes at `position`; fewer at the end of the file. The buffer belongs to the caller.
   * @param isUrgent whether the read may overtake others that wait for the disk
   * @throws {DiskError}
   */
  read(position: number, length: number, isUrgent?: boolean): Promise<Buffer>;
  /**
   * Like {@link read}, but blocking: for small or cached data, or before there are clients.
   * @throws {DiskError}
   */
  readNow(position: number, length: number): Buffer;
  /**
   * Reads a few bytes without a wait for the disk. Undefined unless the system's cache is known to have them all.
   * @throws {DiskError}
   */
  readCached(position: number, length: number): Buffer | undefined;
  /**
   * A part of the file for {@link Connection.write}. Undefined if the system can't send files, or too many are in use.
   * `failed` is called if the disk fails while the range is sent.
   * @param isUrgent as for {@link read}
   */
  range(
    position: number,
    length: number,
    failed: (error: DiskError) => void,
    isUrgent?: boolean,
  ): FileRange | undefined;
  /** Tells the system that a synced part will hardly be read, so that its cache has room for others. Never throws. */
  uncache(position: number, length: number): void;
  /** @throws {DiskError} */
  truncate(sizeBytes: number): void;
  /**
   * Makes everything written before the call durable (fdatasync). After a failure the state of those bytes is
   * unknown, and another sync proves nothing: the caller must stop using the directory.
   * @param isDeferred whether the sync may leave the CPUs to the present turn of the event loop, and start after it
   * @throws {DiskError}
   */
  sync(isDeferred?: boolean): Promise<void>;
  /** Closes the file. Unsynced bytes stay in the system's cache. Never throws. */
  close(): void;
}

export type OpenMode =
  /** For reading. The file must exist. */
  | 'read'
  /** For reading and writing. The file must exist. */
  | 'write'
  /** For reading and writing. The file is created if it does not exist. */
  | 'create'
  /** For reading and writing. The file must not exist. */
  | 'create-new';

/** An exclusive lock on a directory. It ends with {@link release} or with the process, however that ends. */
export interface DirectoryLock {
  release(): void;
}

export interface DirectorySpace {
  readonly totalBytes: number;
  readonly usableBytes: number;
  /** Undefined if the file system has no limit of files and folders. */
  readonly inodes?: { readonly total: number; readonly free: number };
}

/**
 * Told when a call begins to wait for the disk itself, after any wait for a thread.
 * @param sizeBytes the bytes that a sync has to write, as far as they are known
 * @returns the function to call when it has ended
 */
export type DiskCallWatcher = (kind: 'read' | 'sync', sizeBytes: number) => () => void;

/** Files and directories. Paths use `/` on every system. Every method throws a {@link DiskError} when it fails. */
export interface Disk {
  /** From this size on, to send a part of a file costs less than to read it. */
  readonly minRangeBytes: number;
  /** The number of files that logs may keep open between uses; undefined without a limit. */
  readonly maxKeptFiles?: number | undefined;
  /** The number of fsyncs that can run at a time in one log directory; undefined if it is unknown. */
  readonly parallelSyncs?: number | undefined;
  /** Whether the paths of this disk have nothing to do with the machine's folders. */
  readonly isInMemory?: boolean;
  open(path: string, mode: OpenMode): DiskFile;
  /**
   * Takes back a buffer that {@link DiskFile.read} has returned: a later read may write into the same memory. Nothing may
   * refer to it any more.
   */
  reuse(buffer: Buffer): void;
  /** The names in a directory, sorted, without `.` and `..`. */
  list(path: string): readonly string[];
  /** Whether a file or a directory exists. */
  exists(path: string): boolean;
  /** False when nothing exists there. */
  isDirectory(path: string): boolean;
  fileSizeBytes(path: string): number;
  /** When the file was last written, in wall-clock milliseconds. */
  modifiedMs(path: string): number;
  /** Creates the directory and its parents, unless they exist. */
  makeDirectory(path: string): void;
  /** Atomic; replaces a file at `to`. Durable after {@link syncDirectory} of both directories. */
  rename(from: string, to: string): void;
  /** Does nothing when the file does not exist. */
  remove(path: string): void;
  /** Removes the directory with everything in it. Does nothing when it does not exist. */
  removeDirectory(path: string): void;
  /** Makes changes of the directory's entries durable: files that were created, renamed or removed. */
  syncDirectory(path: string): Promise<void>;
  /** Undefined when another process has the lock. */
  lockDirectory(path: string): Promise<DirectoryLock | undefined>;
  space(path: string): DirectorySpace;
  /**
   * Reports the asynchronous calls for files that are opened in the directory from now on. Calls that hang there leave
   * threads to the other watched directories. Never throws.
   * @returns the function that ends the watch
   */
  watchDirectory(path: string, watcher: DiskCallWatcher): () => void;
  /** The path from the root on, which is the same for every process. */
  absolutePath(path: string): string;
}

/** An error of the disk. `code` is the system's name for it (`ENOSPC`, `EIO`, `ENOENT`). */
export class DiskError extends Error {
  override readonly name = 'DiskError';
  readonly code: string;
  readonly path: string;

  constructor(code: string, path: string, message: string) {
    super(message);
    this.code = code;
    this.path = path;
  }
}

export type LogFields = Readonly<Record<string, unknown>>;

/** Receives log lines. The message is the same for every event of a kind; `fields` has the facts. */
export interface Logger {
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  /** A logger that adds `fields` to each line. */
  with(fields: LogFields): Logger;
}
