import type net from 'node:net';
import type tls from 'node:tls';
import type { CertificateFacts, ListenerTls, Logger } from '../../model/ports.ts';
import type { TlsSettings } from '../../model/security.ts';
import { subjectOf } from '../../security/names/distinguished_name.ts';
import { acceptTls } from './accept_tls.ts';
import { QueuedConnection } from './queued_connection.ts';
import { RenewedCredentials } from './renewed_credentials.ts';
import { type Enqueue, waitForTurn } from './wait_for_turn.ts';
import { watchFiles } from './watch_files.ts';

/** The certificates of a listener, which follow their files until {@link close}. */
export class ListenerCredentials implements ListenerTls {
  readonly #credentials: RenewedCredentials;
  #unwatch: () => void;

  private constructor(credentials: RenewedCredentials) {
    this.#credentials = credentials;
    this.#unwatch = this.#watch();
  }

  static async load(settings: TlsSettings, logger: Logger): Promise<ListenerCredentials> {
    return new ListenerCredentials(await RenewedCredentials.load(settings, 'server', logger));
  }

  get certificates(): readonly CertificateFacts[] {
    return this.#credentials.chain.map(({ raw, validTo }) => ({
      subject: subjectOf(raw) ?? '',
      validUntilMs: Date.parse(validTo),
    }));
  }

  get problem(): string | undefined {
    return this.#credentials.problem;
  }

  check(settings: TlsSettings): Promise<void> {
    return this.#credentials.check(settings);
  }

  async change(settings: TlsSettings): Promise<void> {
    try {
      await this.#credentials.change(settings);
    } finally {
      this.#unwatch();
      this.#unwatch = this.#watch();
    }
  }

  /**
   * Starts TLS on a socket that a server has accepted and paused, when it has its turn.
   * @returns a function that starts it at once
   */
  accept(socket: net.Socket, enqueue: Enqueue, started: (socket: tls.TLSSocket) => void): () => void {
    return waitForTurn(socket, enqueue, () => started(acceptTls(socket, this.#credentials)));
  }

  /** As {@link accept}, for a listener of the network port. */
  connectionOf(socket: net.Socket, enqueue: Enqueue): QueuedConnection {
    return new QueuedConnection(socket, started => this.accept(socket, enqueue, started));
  }

  close(): void {
    this.#unwatch();
  }

  #watch(): () => void {
    return watchFiles(this.#credentials.files, () => void this.#credentials.refresh());
  }
}
