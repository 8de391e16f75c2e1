import type tls from 'node:tls';
import type { Logger } from '../../model/ports.ts';
import type { TlsSettings } from '../../model/security.ts';
import { connectTls, type TlsPlace } from './connect_tls.ts';
import type { RenewedCredentials } from './renewed_credentials.ts';

export interface Place extends TlsPlace {
  readonly keepAliveInitialDelay: number;
}

/** The certificates with which a process connects to others. Each connection uses the newest files. */
export class ClientCredentials {
  readonly #logger: Logger;
  readonly #loaded = new WeakMap<TlsSettings, RenewedCredentials>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** @returns a function that opens a connection. It is ready with the event `secureConnect` */
  async connector(settings: TlsSettings): Promise<(place: Place) => tls.TLSSocket> {
    let credentials = this.#loaded.get(settings);
    if (credentials === undefined) {
      // The console creates this class on every node, and most never need the certificate parser.
      const { RenewedCredentials } = await import('./renewed_credentials.ts');
      credentials = await RenewedCredentials.load(settings, 'client', this.#logger);
      this.#loaded.set(settings, credentials);
    } else await credentials.refresh();
    const { current } = credentials;
    return place =>
      connectTls(place, current, settings).setNoDelay(true).setKeepAlive(true, place.keepAliveInitialDelay);
  }
}
