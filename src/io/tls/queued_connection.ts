import type net from 'node:net';
import type { TLSSocket } from 'node:tls';
import { type Connection, type ConnectionHandler, type FileRange, NetworkError } from '../../model/ports.ts';
import { NodeConnection, plainAddress } from '../node_connection.ts';
import { explainHandshake } from './handshake_problems.ts';
import { tlsError } from './store.ts';

/** An accepted connection whose TLS handshake waits for its turn. Then a {@link NodeConnection} takes over. */
export class QueuedConnection implements Connection {
  readonly remoteHost: string;
  readonly remotePort: number;
  readonly sendsFiles = false;
  readonly #accepted: net.Socket;
  readonly #secureNow: () => void;
  #secured: NodeConnection | undefined;
  #handler: ConnectionHandler | undefined;
  #error: NetworkError | undefined;
  #isPaused = false;

  /** @param secure starts TLS on the socket later, or when the function that it returns is called */
  constructor(accepted: net.Socket, secure: (started: (socket: TLSSocket) => void) => () => void) {
    this.#accepted = accepted;
    this.remoteHost = plainAddress(accepted.remoteAddress ?? '');
    this.remotePort = accepted.remotePort ?? 0;
    this.#secureNow = secure(socket => {
      this.#secured = NodeConnection.ofSecured(socket);
      if (this.#isPaused) this.#secured.pause();
      if (this.#handler !== undefined) this.#secured.attach(this.#handler);
    });
    accepted.on('error', error => {
      this.#error ??=
        error instanceof NetworkError
          ? error
          : tlsError(`TLS with the other side failed: ${explainHandshake(error)}`);
    });
    accepted.once('close', () => {
      if (this.#secured === undefined) this.#handler?.closed(this.#error);
    });
  }

  /** Lets the process end while the connection is open. */
  unref(): void {
    this.#accepted.unref();
  }

  /** Starts to report events to `handler`. */
  attach(handler: ConnectionHandler): void {
    this.#handler = handler;
    this.#secured?.attach(handler);
  }

  get peerSubject(): string | undefined {
    return this.#secured?.peerSubject;
  }

  get unsentBytes(): number {
    return this.#secured?.unsentBytes ?? 0;
  }

  /** A server that speaks first skips the queue. */
  write(chunks: readonly (Uint8Array | FileRange)[]): void {
    this.#secureNow();
    this.#secured?.write(chunks);
  }

  pause(): void {
    this.#isPaused = true;
    this.#secured?.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#secured?.resume();
  }

  close(): void {
    if (this.#secured === undefined) this.#accepted.destroy();
    else this.#secured.close();
  }

  destroy(): void {
    (this.#secured ?? this.#accepted).destroy();
  }
}
