import type net from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { Connection, ConnectionHandler, FileRange } from '../model/ports.ts';
import { NetworkError } from '../model/ports.ts';
import { mergeSmallChunks } from './chunks.ts';
import { descriptorOf, FileSender } from './file_sender.ts';
import { realTimers } from './real_timers.ts';
import { SocketReader } from './socket_reader.ts';
import type { AcceptedSocket } from './tls/accept_tls.ts';
import { explainHandshake, isTlsCode } from './tls/handshake_problems.ts';

/** Time for which a connection that is closing waits for progress in sending the rest. */
const FLUSH_STALL_MS = 10_000;
/** Time that the peer may take to close its side after this side was closed. */
const HALF_OPEN_MS = 2_000;

/**
 * A TCP connection. It is open, then closing, then closed. It starts closing with {@link close}, or when the peer
 * closes its side: the rest is still sent, and incoming bytes are dropped.
 */
export class NodeConnection implements Connection {
  readonly remoteHost: string;
  readonly remotePort: number;
  readonly sendsFiles: boolean;
  readonly #socket: net.Socket;
  readonly #reader: SocketReader;
  /** Set when the first part of a file is sent. */
  #files: FileSender | undefined;
  #handler: ConnectionHandler | undefined;
  #state: 'open' | 'closing' | 'closed' = 'open';
  /** Whether a write has left bytes unsent, and `drained` was not called since. */
  #hasUnsentBytes = false;
  #error: NetworkError | undefined;
  /** Whether the TLS handshake of an accepted connection is under way. The socket has to be read until its end. */
  #isSecuring = false;
  #isPaused = false;

  /** @param reader the one that the socket was created with */
  constructor(socket: net.Socket, reader: SocketReader) {
    this.#socket = socket;
    this.#reader = reader;
    this.sendsFiles = process.platform === 'linux' && !('encrypted' in socket) && descriptorOf(socket) >= 0;
    // Undefined if the peer has closed the connection already.
    this.remoteHost = plainAddress(socket.remoteAddress ?? '');
    this.remotePort = socket.remotePort ?? 0;
  }

  /** Takes over a socket that a server has accepted and paused. */
  static ofAccepted(accepted: net.Socket): NodeConnection {
    const reader = new SocketReader();
    return new NodeConnection(reader.takeOver(accepted), reader);
  }

  /** Takes over a socket that a server has accepted and paused, and on which TLS begins. */
  static ofSecured(accepted: TLSSocket): NodeConnection {
    const reader = new SocketReader();
    reader.decryptFrom(accepted);
    const connection = new NodeConnection(accepted, reader);
    connection.#isSecuring = true;
    accepted.once('secure', () => {
      connection.#isSecuring = false;
      if (connection.#isPaused) connection.pause();
    });
    return connection;
  }

  /** Lets the process end while the connection is open. */
  unref(): void {
    this.#socket.unref();
  }

  /** Starts to report events to `handler`. */
  attach(handler: ConnectionHandler): void {
    this.#handler = handler;
    const socket = this.#socket;
    this.#reader.start(socket, {
      data: chunk => {
        if (this.#state === 'open') handler.data(chunk);
      },
      room: () => handler.room?.(),
    });
    socket.on('end', () => this.#beginClosing());
    socket.on('error', (error: NodeJS.ErrnoException) => {
      this.#error ??= this.#explain(error);
    });
    socket.on('close', () => {
      this.#state = 'closed';
      handler.closed(this.#error);
    });
  }

  get peerSubject(): string | undefined {
    return (this.#socket as AcceptedSocket).peerSubject;
  }

  get unsentBytes(): number {
    return this.#state === 'closed' ? 0 : this.#socket.writableLength + (this.#files?.queuedBytes ?? 0);
  }

  write(chunks: readonly (Uint8Array | FileRange)[]): void {
    // The owner of a broken connection is about to be told.
    if (this.#state !== 'open' || !this.#socket.writable) return;
    if (this.#files?.isBusy !== true && isInMemory(chunks)) this.#writeBytes(chunks);
    else {
      this.#files ??= new FileSender(this.#socket, bytes => this.#writeBytes(bytes), this.#flushed);
      this.#files.add(chunks);
    }
    if (this.unsentBytes > 0) this.#hasUnsentBytes = true;
  }

  #writeBytes(chunks: readonly Uint8Array[]): void {
    const merged = mergeSmallChunks(chunks);
    const socket = this.#socket;
    if (merged.length === 1) socket.write(merged[0]!, this.#flushed);
    else if (merged.length > 1) {
      socket.cork();
      for (const chunk of merged.slice(0, -1)) socket.write(chunk);
      socket.write(merged.at(-1)!, this.#flushed);
      socket.uncork();
    }
  }

  pause(): void {
    this.#isPaused = true;
    if (this.#state === 'open' && !this.#isSecuring) this.#socket.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (this.#state === 'open') this.#socket.resume();
  }

  close(): void {
    if (this.#state !== 'open') return;
    this.#beginClosing();
    if (this.#files?.isBusy !== true) this.#socket.end();
  }

  destroy(): void {
    if (this.#state === 'closed') return;
    this.#state = 'closing';
    this.#socket.destroy();
  }

  readonly #flushed = (): void => {
    if (this.#state === 'closing' && this.#files?.isBusy === false) this.#socket.end();
    if (!this.#hasUnsentBytes || this.unsentBytes > 0 || this.#state !== 'open') return;
    this.#hasUnsentBytes = false;
    this.#handler?.drained();
  };

  /** Sends the rest, and gives up if the peer neither reads it nor closes its side. */
  #beginClosing(): void {
    if (this.#state !== 'open') return;
    this.#state = 'closing';
    const socket = this.#socket;
    // Incoming bytes are read and dropped. Unread ones would turn the close into a reset, which can overtake sent
    // bytes.
    socket.resume();
    // The timeout starts again with each byte in either direction.
    socket.setTimeout(FLUSH_STALL_MS, () => socket.destroy());
    socket.once('finish', () => {
      const timer = realTimers.setTimeout(() => socket.destroy(), HALF_OPEN_MS);
      socket.once('close', () => realTimers.clearTimeout(timer));
    });
  }

  #explain(error: NodeJS.ErrnoException): NetworkError {
    if (error instanceof NetworkError) return error;
    const { code = 'EIO' } = error;
    if (!this.#isSecuring && !isTlsCode(code)) {
      return new NetworkError(code, `The connection to ${this.#peer()} broke: ${code}`);
    }
    return new NetworkError('ETLS', `TLS with the other side failed: ${explainHandshake(error)}`);
  }

  #peer(): string {
    return `${this.remoteHost}:${this.remotePort}`;
  }
}

function isInMemory(chunks: readonly (Uint8Array | FileRange)[]): chunks is readonly Uint8Array[] {
  return chunks.every(chunk => chunk instanceof Uint8Array);
}

/** Removes the prefix that an IPv4 address has on a socket for IPv4 and IPv6. */
export function plainAddress(address: string): string {
  return address.startsWith('::ffff:') && address.includes('.') ? address.slice(7) : address;
}
