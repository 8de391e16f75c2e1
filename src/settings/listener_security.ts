/* The security of listeners and of the connections between nodes, from `ssl.*`, `sasl.*` and their listener prefixes. */

import type { ClientSecurity, SaslMechanism, TlsSettings } from '../model/security.ts';
import type { PrincipalRule } from './principal_rules.ts';

/** How clients log in at a listener. */
export interface ListenerSasl {
  /** The supported ones of `sasl.enabled.mechanisms`. */
  readonly mechanisms: readonly SaslMechanism[];
  /** The users of PLAIN with their passwords: `user_NAME="password"` in the JAAS configuration. */
  readonly plainUsers: ReadonlyMap<string, string>;
  /** `connections.max.reauth.ms` of each enabled mechanism; 0 for never. */
  readonly maxReauthMs: ReadonlyMap<SaslMechanism, number>;
  /** `sasl.server.max.receive.size`. */
  readonly maxReceiveBytes: number;
  /** Undefined if OAUTHBEARER is not enabled. */
  readonly oauth: OauthValidation | undefined;
}

/** How tokens of OAUTHBEARER are validated. */
export interface OauthValidation {
  /** The address of the keys; undefined accepts only unsecured tokens, if `allowsUnsecured`. */
  readonly jwksUrl: string | undefined;
  /** `sasl.oauthbearer.allowed.urls`. */
  readonly allowedUrls?: readonly string[];
  /** TLS for {@link jwksUrl}; without it, the certificates that Node trusts count. */
  readonly providerTls?: TlsSettings | undefined;
  readonly jwksRefreshMs: number;
  readonly jwksRetryBackoffMs: number;
  readonly jwksMaxRetryBackoffMs: number;
  /** Empty accepts any audience. */
  readonly expectedAudience: readonly string[];
  /** Undefined accepts any issuer. */
  readonly expectedIssuer: string | undefined;
  readonly clockSkewSeconds: number;
  readonly subClaim: string;
  /** Whether tokens without a signature are accepted: a switch for development. */
  readonly allowsUnsecured: boolean;
}

/** The security of one listener. */
export interface ListenerSecurity {
  /** Undefined for listeners without TLS. */
  readonly tls: TlsSettings | undefined;
  /** `ssl.principal.mapping.rules`, for clients with a certificate that do not log in otherwise. */
  readonly principalRules: readonly PrincipalRule[];
  /** Undefined for listeners without a login. */
  readonly sasl: ListenerSasl | undefined;
}

/** The security of the connections that a node opens to others. */
export interface NodeSecurity {
  /** For `inter.broker.listener.name` of other brokers. */
  readonly interBrokerSecurity: ClientSecurity;
  /** For the first of `controller.listener.names` of controllers. */
  readonly controllerSecurity: ClientSecurity;
}
