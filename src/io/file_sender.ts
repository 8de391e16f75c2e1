import type net from 'node:net';
import { assert } from '../model/assert.ts';
import { DiskError, type FileRange, NetworkError } from '../model/ports.ts';
import { after } from './chunks.ts';
import { NodeFileRange } from './node_file_range.ts';
import { MAX_CACHED_READ_BYTES, sendNow } from './system_calls.ts';

/** While the socket takes nothing from a file, this many bytes are written to it, and Node tells when they are sent. */
const PIECE_BYTES = MAX_CACHED_READ_BYTES;
/** The first piece mostly just waits for room in the socket. */
const FIRST_PIECE_BYTES = 64;

/** The internals of Node's socket, with the system's descriptor. */
interface SocketInside {
  readonly _handle?: { readonly fd?: number } | null;
}

/** The system's descriptor of a socket; -1 on Windows, once it is closed, and if Node's internals are not as expected. */
export function descriptorOf(socket: net.Socket): number {
  return (socket as SocketInside)._handle?.fd ?? -1;
}

/** Sends parts of files on a socket. What is written later waits until they are sent. */
export class FileSender {
  readonly #socket: net.Socket;
  readonly #write: (chunks: readonly Uint8Array[]) => void;
  readonly #idle: () => void;
  readonly #queue: (Uint8Array | FileRange)[] = [];
  #queuedBytes = 0;
  #isBusy = false;
  #pieceBytes = FIRST_PIECE_BYTES;
  /** Ends the wait of the last {@link #flush}. */
  #endFlush = (): void => {};
  /** The descriptor is looked up for each call: once the socket is closed, its number may belong to another one. */
  readonly #descriptor = (): number => descriptorOf(this.#socket);

  /**
   * @param write writes the bytes after the last part of a file
   * @param idle called when everything was given to the socket
   */
  constructor(socket: net.Socket, write: (chunks: readonly Uint8Array[]) => void, idle: () => void) {
    this.#socket = socket;
    this.#write = write;
    this.#idle = idle;
    socket.once('close', () => this.#endFlush());
  }

  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** Bytes that were not given to the socket yet. */
  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  add(chunks: readonly (Uint8Array | FileRange)[]): void {
    for (const chunk of chunks) {
      this.#queue.push(chunk);
      this.#queuedBytes += chunk.byteLength;
    }
    if (!this.#isBusy) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isBusy = true;
    try {
      while (this.#queue.length > 0 && !this.#socket.destroyed) {
        const bytes = this.#takeBytes();
        const range = this.#queue.shift();
        if (range === undefined) this.#writeLast(bytes);
        else {
          assert(range instanceof NodeFileRange, 'a file of another host');
          // Awaiting what is done already would cost a turn.
          const written = this.#writeBefore(bytes);
          if (written !== undefined) await written;
          const sending = this.#send(range, 0);
          if (sending !== undefined) await sending;
        }
      }
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof NetworkError)) throw error;
      this.#socket.destroy(error);
    }
    this.#isBusy = false;
    if (!this.#socket.destroyed) this.#idle();
  }

  /** Removes the bytes before the next range from the queue. */
  #takeBytes(): Uint8Array[] {
    const end = this.#queue.findIndex(chunk => !(chunk instanceof Uint8Array));
    const bytes = this.#queue.splice(0, end < 0 ? this.#queue.length : end) as Uint8Array[];
    for (const { byteLength } of bytes) this.#queuedBytes -= byteLength;
    return bytes;
  }

  /** Sends the bytes before a range. Returns a promise if it has to wait for the socket. */
  #writeBefore(chunks: readonly Uint8Array[]): Promise<void> | undefined {
    if (chunks.length === 0) return undefined;
    const bytes = chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
    const sent = this.#sendNow(bytes, true);
    return sent === bytes.length ? undefined : this.#flush(bytes.subarray(sent));
  }

  /** Sends the bytes after the last range. Mostly these are the three that end a response. */
  #writeLast(chunks: readonly Uint8Array[]): void {
    const rest = chunks.length === 1 ? after(chunks, this.#sendNow(chunks[0]!, false)) : chunks;
    if (rest.length > 0) this.#write(rest);
  }

  /** @returns the number of bytes that the system took */
  #sendNow(bytes: Uint8Array, hasMore: boolean): number {
    return this.#socket.writableLength > 0 ? 0 : Math.max(0, sendNow(this.#descriptor(), bytes, hasMore));
  }

  /** Sends a range from `start` on. Returns a promise if it has to wait for the disk or the socket. */
  #send(range: NodeFileRange, start: number): Promise<void> | undefined {
    let at = start;
    while (at < range.byteLength) {
      const sent = range.sendTo(this.#descriptor, at);
      if (typeof sent !== 'number') return sent.then(count => this.#sendRest(range, at, count));
      if (sent <= 0) return this.#sendRest(range, at, sent);
      at += sent;
      this.#queuedBytes -= sent;
      this.#pieceBytes = FIRST_PIECE_BYTES;
    }
    return undefined;
  }

  /** @param sent what the last call has sent from `start` on */
  async #sendRest(range: NodeFileRange, start: number, sent: number): Promise<void> {
    let at = start + Math.max(0, sent);
    this.#queuedBytes -= at - start;
    if (sent <= 0 && !this.#socket.destroyed) {
      // The buffer of the socket is full, the socket is broken, or the disk is: each of these becomes clear now.
      const piece = await range.read(at, this.#pieceBytes);
      this.#pieceBytes = PIECE_BYTES;
      if (piece.length === 0) throw new NetworkError('EIO', 'Records were removed while they were sent');
      at += piece.length;
      this.#queuedBytes -= piece.length;
      await this.#flush(piece);
    }
    const sending = this.#socket.destroyed ? undefined : this.#send(range, at);
    if (sending !== undefined) await sending;
  }

  /** Writes to the socket, and waits until the system has everything. */
  #flush(bytes: Uint8Array): Promise<void> | undefined {
    if (this.#socket.destroyed) return undefined;
    return new Promise(resolve => {
      this.#endFlush = resolve;
      this.#socket.write(bytes, () => resolve());
      if (this.#socket.writableLength === 0) resolve();
    });
  }
}
