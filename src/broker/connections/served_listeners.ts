import type { ListenerEndpoint } from '../../metadata/image/broker_registration.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { type ListenerTls, type Logger, NetworkError } from '../../model/ports.ts';
import type { Endpoint } from '../../peers/peer_sender.ts';
import type { ListenerKind } from '../../protocol/schema.ts';
import { wrongRule } from '../../security/names/principal_of_certificate.ts';
import { formatHostPort, isLoopback } from '../../settings/address.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import type { AdvertisedListener, Listener } from '../../settings/listeners.ts';
import { SECURITY_PROTOCOLS } from '../../settings/parsers.ts';
import type { RequestDispatcher } from '../requests/request_dispatcher.ts';
import type { Listeners } from './listeners.ts';

/** An open listener. */
export interface ServedListener {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

interface OpenListener extends ServedListener {
  /** The protocol and the address in the setting `listeners`. When either changes, the listener is closed and opened again. */
  readonly place: string;
  /** The newest TLS settings as text, whether they can be used or not. */
  tls: string;
}

interface ServedListenersOptions {
  readonly listeners: Listeners;
  readonly dispatcher: Pick<RequestDispatcher, 'accept'>;
  readonly logger: Logger;
}

/**
 * Opens and closes listeners when the setting `listeners` changes. Controller listeners stay open, since the quorum has
 * their addresses from the start.
 */
export class ServedListeners {
  readonly #options: ServedListenersOptions;
  #open: readonly OpenListener[] = [];
  /** The last change. The next one waits for it. */
  #last: Promise<Failure | undefined> = Promise.resolve(undefined);

  constructor(options: ServedListenersOptions) {
    this.#options = options;
  }

  get all(): readonly ServedListener[] {
    return this.#open;
  }

  /** The endpoints of advertised listeners. Port 0 is replaced by the actual port. */
  endpointsOf(listeners: readonly AdvertisedListener[]): ListenerEndpoint[] {
    return listeners.map(({ name, host, port, securityProtocol }) => ({
      name,
      host,
      port: port === 0 ? (this.#open.find(each => each.name === name)?.port ?? 0) : port,
      securityProtocol: SECURITY_PROTOCOLS.indexOf(securityProtocol),
    }));
  }

  /** Whether connections to the endpoint certainly reach this process. */
  isOwn({ host, port }: Endpoint): boolean {
    // The name localhost can stand for two addresses, but leads this machine to the one at which it listens.
    return isLoopback(host) && this.#open.some(own => own.host === host && own.port === port);
  }

  /** Opens and closes listeners as the settings require. @returns the failure of the first one that can't be opened */
  become(settings: BrokerSettings): Promise<Failure | undefined> {
    this.#last = this.#last.then(() => this.#become(settings));
    return this.#last;
  }

  /** Tries changed settings `ssl.*` of open listeners, without using them. */
  async check({ listeners }: BrokerSettings): Promise<Failure | undefined> {
    for (const { name, tls } of listeners) {
      const open = this.#open.find(each => each.name === name);
      if (open === undefined || tls === undefined || JSON.stringify(tls) === open.tls) continue;
      const failure = await this.#tryTls(name, own => own.check(tls));
      if (failure !== undefined) return failure;
    }
    return undefined;
  }

  async #become({ listeners, controllerListenerNames }: BrokerSettings): Promise<Failure | undefined> {
    const { logger } = this.#options;
    const isFirst = this.#open.length === 0;
    const wanted = new Map(listeners.map(listener => [listener.name, placeOf(listener)]));
    for (const { name, place } of this.#open) {
      if (wanted.get(name) === place || controllerListenerNames.includes(name)) continue;
      await this.#options.listeners.close(name);
      this.#open = this.#open.filter(listener => listener.name !== name);
      logger.info('Listener closed', { listener: name, address: place });
    }
    let failure: Failure | undefined;
    for (const listener of listeners) {
      const open = this.#open.find(({ name }) => name === listener.name);
      const kind = controllerListenerNames.includes(listener.name) ? 'controller' : 'broker';
      const problem =
        open === undefined
          ? await this.#openOne(listener, { kind, isFirst })
          : await this.#changeTls(open, listener);
      failure ??= problem;
    }
    return failure;
  }

  async #openOne(
    listener: Listener,
    { kind, isFirst }: { readonly kind: ListenerKind; readonly isFirst: boolean },
  ): Promise<Failure | undefined> {
    const { name, host, port, principalRules, sasl, tls } = listener;
    const wrong = tls && wrongRule(principalRules);
    if (wrong !== undefined) {
      return new Failure(
        Errors.INVALID_CONFIG,
        `ssl.principal.mapping.rules of listener ${name} has a pattern that is not a regular expression in RE2's syntax: ${wrong}`,
      );
    }
    const { dispatcher, listeners, logger } = this.#options;
    const opened = await listeners.open({ name, kind, host, port, sasl, tls }, dispatcher);
    if (failed(opened)) return opened;
    const place = placeOf(listener);
    this.#open = [...this.#open, { name, host, port: opened, place, tls: JSON.stringify(tls) }];
    if (!isFirst) logger.info('Listener opened', { listener: name, address: place });
    return undefined;
  }

  /** Applies changed settings `ssl.*` of an open listener. If they can't be used, the old ones stay in use. */
  async #changeTls(open: OpenListener, { name, tls }: Listener): Promise<Failure | undefined> {
    const text = JSON.stringify(tls);
    if (tls === undefined || text === open.tls) return undefined;
    open.tls = text;
    return await this.#tryTls(name, own => own.change(tls));
  }

  async #tryTls(name: string, attempt: (own: ListenerTls) => Promise<void>): Promise<Failure | undefined> {
    const own = this.#options.listeners.tlsOf(name);
    try {
      if (own !== undefined) await attempt(own);
      return undefined;
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error;
      return new Failure(
        Errors.INVALID_REQUEST,
        `the new TLS settings of listener ${name} can not be used: ${error.message}`,
      );
    }
  }
}

function placeOf(listener: Listener): string {
  return `${listener.securityProtocol}://${formatHostPort(listener)}`;
}
