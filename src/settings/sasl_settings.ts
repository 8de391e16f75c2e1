/* How clients log in at a listener: `sasl.*` and its prefixes. The rules are Kafka's. */

import { failed } from '../model/failure.ts';
import { SASL_MECHANISMS, type SaslMechanism, type TlsSettings } from '../model/security.ts';
import { ALLOWED_URLS, addressProblem, identityProviderTls } from './identity_address.ts';
import { parseJaasConfig } from './jaas.ts';
import type { ListenerSasl, OauthValidation } from './listener_security.ts';
import { type ListenerScope, listenerValue } from './listener_value.ts';
import type { Problem } from './values.ts';

const ENABLED = 'sasl.enabled.mechanisms';
const JAAS = 'sasl.jaas.config';
const HANDLER = 'sasl.server.callback.handler.class';
const JWKS_URL = 'sasl.oauthbearer.jwks.endpoint.url';
const AUDIENCE = 'sasl.oauthbearer.expected.audience';
const ISSUER = 'sasl.oauthbearer.expected.issuer';
const OF_OAUTH = 'org.apache.kafka.common.security.oauthbearer.';

/** Kafka's class for signed tokens, under its two names. Its checks are built in. */
const SIGNED_TOKENS = [
  `${OF_OAUTH}OAuthBearerValidatorCallbackHandler`,
  `${OF_OAUTH}secured.OAuthBearerValidatorCallbackHandler`,
];
/** Kafka's class for tokens without a signature. Kafka uses it by default, Odradek only if the class is set. */
const UNSECURED_TOKENS = `${OF_OAUTH}internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler`;

interface ResolvedSasl {
  /** Valid only if there are no {@link problems}. */
  readonly sasl: ListenerSasl;
  readonly problems: readonly Problem[];
}

/** Combines the settings with which a listener lets clients log in. */
export function resolveListenerSasl(scope: ListenerScope): ResolvedSasl {
  const enabled = listenerValue(scope, ENABLED);
  const mechanisms = SASL_MECHANISMS.filter(mechanism => enabled.value.includes(mechanism));
  const problems = [...unsupported(enabled, mechanisms, scope.listener)];
  const maxReauthMs = new Map<SaslMechanism, number>();
  for (const mechanism of mechanisms) {
    const ofMechanism = { ...scope, mechanism };
    maxReauthMs.set(mechanism, listenerValue(ofMechanism, 'connections.max.reauth.ms').value);
    const handler = listenerValue(ofMechanism, HANDLER);
    if (handler.value && !(mechanism === 'OAUTHBEARER' && isOfTokens(handler.value))) {
      const text = `${handler.key}=${handler.value} is not allowed for ${mechanism}: Java classes can not be loaded, and without the class other users might get in. Remove the setting`;
      problems.push({ keys: [handler.key], text });
    }
  }
  return {
    sasl: {
      mechanisms,
      plainUsers: mechanisms.includes('PLAIN')
        ? plainUsers(scope, mechanisms.length === 1, problems)
        : new Map(),
      maxReauthMs,
      maxReceiveBytes: listenerValue(scope, 'sasl.server.max.receive.size').value,
      oauth: mechanisms.includes('OAUTHBEARER') ? oauthValidation(scope, problems) : undefined,
    },
    problems,
  };
}

function* unsupported(
  { key, value }: { readonly key: string; readonly value: readonly string[] },
  mechanisms: readonly SaslMechanism[],
  listener: string,
): Generator<Problem> {
  const unknown = value.filter(each => each !== 'GSSAPI' && !mechanisms.some(known => known === each));
  const all = SASL_MECHANISMS.join(', ');
  if (unknown.length > 0) {
    yield { keys: [key], text: `${key} has ${unknown.join(', ')}, which is not supported: use ${all}` };
  } else if (mechanisms.length === 0) {
    const text = `nobody can log in at the listener ${listener}: ${key}=${value.join(',')}, and Kerberos (GSSAPI) is not supported. Set ${key} to some of ${all}`;
    yield { keys: [key], text };
  }
}

/**
 * The users of PLAIN: `user_NAME="password"`.
 * @param isOnly whether clients of the listener can log in with PLAIN only
 */
function plainUsers(scope: ListenerScope, isOnly: boolean, problems: Problem[]): ReadonlyMap<string, string> {
  const users = new Map<string, string>();
  const { key, value } = listenerValue({ ...scope, mechanism: 'PLAIN' }, JAAS);
  const own = `listener.name.${scope.listener.toLowerCase()}.plain.${JAAS}`;
  const example = `set ${own}=org.apache.kafka.common.security.plain.PlainLoginModule required user_NAME="PASSWORD";`;
  const none = {
    keys: [own, key, ENABLED],
    text: `the listener ${scope.listener} has no users for PLAIN: ${example}`,
  };
  if (value === undefined) {
    problems.push(none);
    return users;
  }
  const login = parseJaasConfig(value);
  if (failed(login)) {
    problems.push({ keys: [key], text: `${key}=[hidden] is not allowed: ${login.message}` });
  } else if (login.module !== 'PLAIN') {
    const text = `${key} has the login module of ${login.module}, but the listener ${scope.listener} also offers PLAIN: ${example}`;
    problems.push({ keys: [key, ENABLED], text });
  } else {
    for (const [name, password] of login.options) {
      if (name.startsWith('user_')) users.set(name.slice('user_'.length), password);
    }
    if (isOnly && users.size === 0) problems.push(none);
  }
  return users;
}

function isOfTokens(handler: string): boolean {
  return handler === UNSECURED_TOKENS || SIGNED_TOKENS.includes(handler);
}

function providerTls(scope: ListenerScope, problems: Problem[]): TlsSettings | undefined {
  const { key, value } = listenerValue(scope, JAAS);
  // Validation needs no other JAAS options.
  if (!value?.includes('ssl.')) return undefined;
  const login = parseJaasConfig(value);
  if (!failed(login)) return identityProviderTls(login.options);
  problems.push({ keys: [key], text: `${key}=[hidden] is not allowed: ${login.message}` });
  return undefined;
}

function oauthValidation(scope: ListenerScope, problems: Problem[]): OauthValidation {
  const ofOauth = { ...scope, mechanism: 'OAUTHBEARER' } as const;
  const read = <Name extends Parameters<typeof listenerValue>[1]>(name: Name) =>
    listenerValue(ofOauth, name).value;
  const jwksUrl = read(JWKS_URL) || undefined;
  const expectedAudience = read(AUDIENCE);
  const expectedIssuer = read(ISSUER) || undefined;
  const allowsUnsecured = jwksUrl === undefined && read(HANDLER) === UNSECURED_TOKENS;
  const missing = (key: string, text: string) =>
    problems.push({
      keys: [key, ENABLED],
      text: `the listener ${scope.listener} offers OAUTHBEARER: ${text}`,
    });
  if (jwksUrl === undefined && !allowsUnsecured) {
    missing(
      JWKS_URL,
      `set ${JWKS_URL} to the keys that verify tokens. Unlike Kafka, a node does not accept unsigned tokens by default; for development, set listener.name.${scope.listener.toLowerCase()}.oauthbearer.${HANDLER}=${UNSECURED_TOKENS}`,
    );
  }
  const allowedUrls = read(ALLOWED_URLS);
  const wrongUrl = jwksUrl === undefined ? undefined : addressProblem(jwksUrl, allowedUrls);
  if (wrongUrl !== undefined) missing(JWKS_URL, `the address in ${JWKS_URL} is not allowed: ${wrongUrl}`);
  if (
    jwksUrl !== undefined &&
    expectedAudience.length === 0 &&
    !read('sasl.oauthbearer.allow.unverified.audience')
  ) {
    missing(
      AUDIENCE,
      `set ${AUDIENCE}, or sasl.oauthbearer.allow.unverified.audience=true to accept tokens for others`,
    );
  }
  if (
    jwksUrl !== undefined &&
    expectedIssuer === undefined &&
    !read('sasl.oauthbearer.allow.unverified.issuer')
  ) {
    missing(
      ISSUER,
      `set ${ISSUER}, or sasl.oauthbearer.allow.unverified.issuer=true to accept tokens from any issuer`,
    );
  }
  return {
    jwksUrl,
    allowedUrls,
    providerTls: providerTls(ofOauth, problems),
    jwksRefreshMs: read('sasl.oauthbearer.jwks.endpoint.refresh.ms'),
    jwksRetryBackoffMs: read('sasl.oauthbearer.jwks.endpoint.retry.backoff.ms'),
    jwksMaxRetryBackoffMs: read('sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms'),
    expectedAudience,
    expectedIssuer,
    clockSkewSeconds: read('sasl.oauthbearer.clock.skew.seconds'),
    subClaim: read('sasl.oauthbearer.sub.claim.name'),
    allowsUnsecured,
  };
}
