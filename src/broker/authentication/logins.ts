import type { BrokerServices } from '../../handlers/broker_services.ts';
import type { ClientInfo } from '../../handlers/request_context.ts';
import { MAX_LOGIN_BYTES, MAX_STRING_BYTES } from '../../model/limits.ts';
import type { Clock, Connection, Random } from '../../model/ports.ts';
import { ANONYMOUS } from '../../model/principal.ts';
import type { SaslMechanism } from '../../model/security.ts';
import type { Audit } from '../../security/audit.ts';
import type { CredentialStore } from '../../security/credentials.ts';
import { principalOfCertificate } from '../../security/names/principal_of_certificate.ts';
import type { TokenValidator } from '../../security/oauth/token_validator.ts';
import { CLUSTER_NAME } from '../../security/operations.ts';
import { bearerExchange } from '../../security/sasl/bearer_exchange.ts';
import { plainExchange } from '../../security/sasl/plain_exchange.ts';
import type { SaslExchange } from '../../security/sasl/sasl_exchange.ts';
import { ScramServer } from '../../security/sasl/scram_server.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import type { ListenerSasl } from '../../settings/listener_security.ts';
import type { Listener } from '../../settings/listeners.ts';
import type { ListenerTraffic } from '../connections/listener_traffic.ts';
import { RequestMemory } from '../requests/request_memory.ts';
import { LoginGate, type LoginGateOptions } from './login_gate.ts';

interface LoginsOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly settings: () => BrokerSettings;
  /** Undefined until the node can serve clients. */
  readonly services: () => Pick<BrokerServices, 'authorizer' | 'credentials'> | undefined;
  readonly audit: Audit;
  /** Validates the tokens of a listener's clients, for OAUTHBEARER. */
  readonly tokens?: ((listenerName: string) => TokenValidator | undefined) | undefined;
}

/** The part of a connection that its login needs. */
interface LoginConnection extends Pick<LoginGateOptions, 'client' | 'accept' | 'limited' | 'close'> {
  readonly traffic: ListenerTraffic;
  /** Called when the client has logged in. */
  readonly loggedIn: () => void;
}

const NO_CREDENTIALS: CredentialStore = { scram: () => undefined, token: () => undefined };

/** Finds out who the clients of this node are. */
export class Logins {
  readonly #options: LoginsOptions;
  readonly #scram: ScramServer;
  /** Counts what clients have sent before their logins. */
  readonly #memory = new RequestMemory(MAX_LOGIN_BYTES);

  constructor(options: LoginsOptions) {
    const { random, services } = options;
    this.#options = options;
    this.#scram = new ScramServer({ random, credentials: () => services()?.credentials ?? NO_CREDENTIALS });
  }

  /**
   * @param opened the settings with which the listener was opened. Their successors are used, but a listener never stops
   *   to ask for logins
   * @returns the gate for a new connection; undefined if clients of its listener do not log in with SASL
   */
  gateFor(opened: ListenerSasl | undefined, connection: LoginConnection): LoginGate | undefined {
    if (opened === undefined) return undefined;
    const { audit, clock, settings } = this.#options;
    const { client, traffic } = connection;
    const { listenerName, host } = client;
    const sasl = () => this.#listener(listenerName)?.sasl ?? opened;
    return new LoginGate({
      ...connection,
      clock,
      sasl,
      failureDelayMs: settings().connectionFailedAuthenticationDelayMs,
      memory: this.#memory,
      begin: mechanism => this.#begin(mechanism, listenerName, sasl()),
      expired: () => {
        traffic.expired++;
      },
      ended: login => {
        const { isRenewal, mechanism, principal = 'unknown', refused } = login;
        (isRenewal ? traffic.renewals : traffic.logins)[refused === undefined ? 'successful' : 'failed']++;
        audit.record({
          subject: 'login',
          result: refused === undefined ? 'allowed' : 'denied',
          principal,
          host,
          listener: listenerName,
          rule: [mechanism, refused].filter(part => part !== undefined).join(': '),
        });
        if (refused === undefined) connection.loggedIn();
      },
    });
  }

  #begin(mechanism: SaslMechanism, listenerName: string, { plainUsers }: ListenerSasl): SaslExchange {
    if (mechanism === 'PLAIN') return plainExchange(plainUsers);
    if (mechanism !== 'OAUTHBEARER') return this.#scram.begin(mechanism);
    const validator = this.#options.tokens?.(listenerName);
    return validator === undefined
      ? { next: () => ({ refused: 'this node can not validate tokens' }) }
      : bearerExchange(validator);
  }

  /**
   * Gives a client the name in its certificate, if it has one. Not for clients that log in with SASL.
   * @returns why the client must be refused
   */
  identify({ peerSubject }: Connection, client: ClientInfo): string | undefined {
    const listener = this.#listener(client.listenerName);
    if (peerSubject === undefined || listener === undefined) return undefined;
    const principal = principalOfCertificate(peerSubject, listener.principalRules);
    if (principal === undefined)
      return 'no rule of ssl.principal.mapping.rules matches the name in its certificate';
    if (Buffer.byteLength(principal) > MAX_STRING_BYTES)
      return `the name in its certificate is longer than the ${MAX_STRING_BYTES} bytes that Kafka's protocol allows`;
    client.principal = principal;
    return undefined;
  }

  /** Whether a client that has the client id of a node may be one. */
  isNode({ listenerName, principal, host }: ClientInfo): boolean {
    const { interBrokerSecurity, controllerSecurity } = this.#options.settings();
    const listener = this.#listener(listenerName);
    const hasLogins = listener?.sasl !== undefined || (listener?.tls?.clientAuth ?? 'none') !== 'none';
    if (!hasLogins) return true;
    const authorizer = this.#options.services()?.authorizer;
    if (authorizer?.isEnabled === true) {
      const requester = { principal, host, isTentative: true } as const;
      return authorizer.allows(requester, 'CLUSTER_ACTION', 'Cluster', CLUSTER_NAME);
    }
    // Without an authorizer other nodes are expected to have the user of this one.
    const own = [interBrokerSecurity.sasl, controllerSecurity.sasl].filter(login => login !== undefined);
    if (own.length === 0) return principal !== ANONYMOUS;
    return own.some(login => !('username' in login) || principal === `User:${login.username}`);
  }

  #listener(name: string): Listener | undefined {
    return this.#options.settings().listeners.find(listener => listener.name === name);
  }
}
