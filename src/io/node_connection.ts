import fs from 'node:fs';
import type net from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { Connection, ConnectionHandler, FileRange } from '../model/ports.ts';
import { NetworkError } from '../model/ports.ts';
import { after, mergeSmallChunks } from './chunks.ts';
import { descriptorOf, FileSender } from './file_sender.ts';
import { NodeInflow } from './node_inflow.ts';
import { realTimers } from './real_timers.ts';
import { SocketReader } from './socket_reader.ts';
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
  readonly inflow: NodeInflow | undefined;
  readonly #socket: net.Socket;
  readonly #reader: SocketReader;
  /** The system's descriptor, until the socket is destroyed; -1 with TLS, and where Node tells none. */
  readonly #descriptor: number;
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
    this.#descriptor = 'encrypted' in socket ? -1 : descriptorOf(socket);
    this.inflow = this.#descriptor < 0 ? undefined : new NodeInflow(socket, this.#descriptor);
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
        this.inflow?.release();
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

  get peerCertificate(): Buffer | undefined {
    if (this.#isSecuring || !('encrypted' in this.#socket)) return undefined;
    return (this.#socket as TLSSocket).getPeerX509Certificate()?.raw;
  }

  get unsentBytes(): number {
    return this.#state === 'closed' ? 0 : this.#socket.writableLength + (this.#files?.queuedBytes ?? 0);
  }

  get sendsFiles(): boolean {
    return process.platform === 'linux' && this.#descriptor >= 0;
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
    const rest = after(merged, this.#writeAtOnce(merged));
    const socket = this.#socket;
    if (rest.length === 1) socket.write(rest[0]!, this.#flushed);
    else if (rest.length > 1) {
      socket.cork();
      for (const chunk of rest.slice(0, -1)) socket.write(chunk);
      socket.write(rest.at(-1)!, this.#flushed);
      socket.uncork();
    }
  }

  /**
   * Gives the system as much as it takes without a wait, past Node's stream, whose work for a small response is more than
   * the system's. @returns the number of bytes
   */
  #writeAtOnce(chunks: readonly Uint8Array[]): number {
    const descriptor = this.#descriptor;
    // The system may have given the number of a destroyed socket to another connection, or to a file.
    if (descriptor < 0 || this.#socket.destroyed) return 0;
    if (chunks.length === 0 || this.#socket.writableLength > 0) return 0;
    try {
      return chunks.length === 1 ? fs.writeSync(descriptor, chunks[0]!) : fs.writevSync(descriptor, chunks);
    } catch {
      // The stream waits for room in the socket, or reports why it is broken.
      return 0;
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
    this.inflow?.release();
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
function plainAddress(address: string): string {
  return address.startsWith('::ffff:') && address.includes('.') ? address.slice(7) : address;
}
