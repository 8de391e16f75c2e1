import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { SASL_MECHANISMS, type SaslLogin } from '../model/security.ts';
import { parseJaasConfig } from './jaas.ts';

/** Where a client gets its token for OAUTHBEARER. */
export const TOKEN_KEYS = {
  endpointUrl: 'sasl.oauthbearer.token.endpoint.url',
  clientId: 'sasl.oauthbearer.client.credentials.client.id',
  clientSecret: 'sasl.oauthbearer.client.credentials.client.secret',
  scope: 'sasl.oauthbearer.scope',
} as const;
type TokenKey = (typeof TOKEN_KEYS)[keyof typeof TOKEN_KEYS];

/** The options with the same meaning in JAAS configurations, of older versions of Kafka and of Strimzi. */
const TOKEN_OPTIONS = {
  endpointUrl: ['oauth.token.endpoint.uri'],
  clientId: ['clientId', 'oauth.client.id'],
  clientSecret: ['clientSecret', 'oauth.client.secret'],
  scope: ['scope', 'oauth.scope'],
} as const;

interface LoginSources {
  /** `sasl.mechanism`, or its counterpart for nodes. */
  readonly mechanism: string;
  /** `sasl.jaas.config`. */
  readonly jaasConfig: string | undefined;
  /** Credentials from elsewhere, which replace those of {@link jaasConfig}. */
  readonly credentials?: { readonly username: string; readonly password: string } | undefined;
  /** `sasl.oauthbearer.allowed.urls`. */
  readonly allowedUrls: readonly string[];
  readonly textOf: (key: TokenKey) => string | null | undefined;
}

/**
 * Reads the credentials with which a node or client logs in.
 * @returns a failure that says what is wrong with `sasl.jaas.config`, without any part of it; or
 *   UNSUPPORTED_SASL_MECHANISM
 */
export function clientLogin(sources: LoginSources): SaslLogin | Failure {
  const { allowedUrls, credentials, jaasConfig, textOf, mechanism: name } = sources;
  const mechanism = SASL_MECHANISMS.find(each => each === name);
  if (mechanism === undefined) {
    return new Failure(Errors.UNSUPPORTED_SASL_MECHANISM, `must be one of ${SASL_MECHANISMS.join(', ')}`);
  }
  const isBearer = mechanism === 'OAUTHBEARER';
  if (credentials !== undefined && !isBearer) return { mechanism, ...credentials };
  const jaas = jaasConfig === undefined ? undefined : parseJaasConfig(jaasConfig);
  if (failed(jaas)) return jaas;
  // Java's modules for PLAIN and SCRAM work for both, since each only holds the credentials.
  if (jaas?.module === 'GSSAPI' || (jaas !== undefined && (jaas.module === 'OAUTHBEARER') !== isBearer)) {
    return new Failure(Errors.INVALID_CONFIG, `its login module is not that of ${mechanism}`);
  }
  const options = jaas?.options ?? new Map<string, string>();
  if (isBearer) {
    const of = (what: keyof typeof TOKEN_KEYS) =>
      textOf(TOKEN_KEYS[what]) || TOKEN_OPTIONS[what].map(option => options.get(option)).find(Boolean);
    const [endpointUrl, clientId] = [of('endpointUrl'), of('clientId')];
    const [clientSecret, scope] = [of('clientSecret'), of('scope')];
    return { mechanism, source: { endpointUrl, allowedUrls, clientId, clientSecret, scope, options } };
  }
  const [username, password] = [options.get('username'), options.get('password')];
  if (username === undefined || password === undefined) {
    return new Failure(Errors.INVALID_CONFIG, `it must have username="…" and password="…" to log in with`);
  }
  return { mechanism, username, password, isToken: options.get('tokenauth')?.toLowerCase() === 'true' };
}
