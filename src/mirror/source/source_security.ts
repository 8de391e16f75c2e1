import type { Mirror } from '../../metadata/image/mirror_image.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { ClientSecurity, SaslLogin } from '../../model/security.ts';
import { clientLogin, TOKEN_KEYS } from '../../settings/client_login.ts';
import { ALLOWED_URLS, identityProviderTls, shownAddress } from '../../settings/identity_address.ts';
import { clientTls } from '../../settings/tls_settings.ts';

/** The client settings that a mirror stores. None names a file, so that a request can't make a broker read one. */
export const SOURCE_SECURITY_KEYS: ReadonlySet<string> = new Set([
  'security.protocol',
  'sasl.mechanism',
  'sasl.jaas.config',
  'sasl.username',
  'sasl.password',
  ...Object.values(TOKEN_KEYS),
  'ssl.keystore.key',
  'ssl.keystore.certificate.chain',
  'ssl.truststore.certificates',
  'ssl.endpoint.identification.algorithm',
  'ssl.enabled.protocols',
  'ssl.cipher.suites',
]);

const invalid = (why: string) =>
  new Failure(Errors.INVALID_CONFIG, `The client settings for the source are not valid: ${why}`);

/** @param allowedUrls the broker's `sasl.oauthbearer.allowed.urls` */
export function sourceSecurity(
  settings: Mirror['security'],
  allowedUrls: readonly string[],
): ClientSecurity | Failure {
  const unknown = settings.find(({ name }) => !SOURCE_SECURITY_KEYS.has(name));
  if (unknown !== undefined) return invalid(`a mirror does not take ${unknown.name}`);
  const texts = new Map<string, string>();
  for (const { name, value } of settings) texts.set(name, (texts.get(name) ?? '') + value);
  const protocol = (texts.get('security.protocol') ?? 'PLAINTEXT').toUpperCase();
  if (!/^(SASL_)?(PLAINTEXT|SSL)$/.test(protocol))
    return invalid(`there is no security.protocol ${protocol}`);
  const tls = protocol.endsWith('SSL') ? clientTls(texts) : undefined;
  if (!protocol.startsWith('SASL_')) return { tls };
  const [username, password] = [texts.get('sasl.username'), texts.get('sasl.password')];
  const sasl = clientLogin({
    mechanism: texts.get('sasl.mechanism') ?? '',
    jaasConfig: texts.get('sasl.jaas.config'),
    credentials: username === undefined || password === undefined ? undefined : { username, password },
    allowedUrls,
    textOf: key => texts.get(key),
  });
  if (failed(sasl)) return invalid(`sasl.mechanism or sasl.jaas.config: ${sasl.message}`);
  return checkTokenSource(sasl, allowedUrls) ?? { tls, sasl };
}

/** A broker sends what it reads at the token endpoint to the source, so only its own settings may allow one. */
function checkTokenSource(login: SaslLogin, allowedUrls: readonly string[]): Failure | undefined {
  if (login.mechanism !== 'OAUTHBEARER') return undefined;
  const { endpointUrl, options } = login.source;
  // An allowed file has the broker's own token.
  if (endpointUrl?.startsWith('file:') === true)
    return invalid('a mirror does not read a token from a file: give an https:// token endpoint');
  if (endpointUrl !== undefined && !allowedUrls.includes(endpointUrl)) {
    return invalid(`add the token endpoint ${shownAddress(endpointUrl)} to ${ALLOWED_URLS} of all brokers`);
  }
  const tls = identityProviderTls(options);
  if ((tls?.keystore.location ?? tls?.truststore.location) === undefined) return undefined;
  return invalid(
    'sasl.jaas.config names a file: give the certificates as PEM, in ssl.truststore.certificates',
  );
}
