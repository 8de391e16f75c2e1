/* Addresses of identity providers, which issue tokens for OAUTHBEARER and publish the keys that verify them. */

import type { TlsSettings } from '../model/security.ts';
import { isLoopback } from './address.ts';
import { type Environment, javaProperties } from './java_properties.ts';
import { splitList } from './setting.ts';
import { clientTls } from './tls_settings.ts';
import type { Properties } from './values.ts';

export const ALLOWED_URLS = 'sasl.oauthbearer.allowed.urls';

/** The default of {@link ALLOWED_URLS}, from the system property that Kafka has for it. */
export function allowedUrlsIn(environment: Environment): string | undefined {
  const urls = splitList(javaProperties(environment).get(`org.apache.kafka.${ALLOWED_URLS}`) ?? '');
  return urls.filter(url => url !== '').join(',') || undefined;
}

/**
 * The reason not to use the address of an identity provider; undefined if it may be used. Anyone on the way can read and
 * change http:// traffic, so it is for this machine and for addresses that the operator has allowed.
 */
export function addressProblem(url: string, allowedUrls: readonly string[] = []): string | undefined {
  if (!URL.canParse(url)) return 'it is not a URL such as https://login.example.com/keys';
  const { hostname, password, protocol, username } = new URL(url);
  if (username !== '' || password !== '') return 'it contains a user name or a password';
  if (protocol === 'https:' || protocol === 'file:') return undefined;
  const problem = `it begins with ${protocol}// instead of https:// or file://`;
  if (protocol !== 'http:') return problem;
  if (isLoopback(hostname.replace(/^\[|\]$/g, '')) || allowedUrls.includes(url)) return undefined;
  return `${problem}. If you trust the network, add the exact address to ${ALLOWED_URLS}, or to -Dorg.apache.kafka.${ALLOWED_URLS} in KAFKA_OPTS`;
}

/**
 * The TLS settings for an identity provider: the JAAS options `ssl.*`, or Strimzi's `oauth.ssl.*`. As in Kafka, the
 * provider's host name is always verified.
 * @returns undefined if there are no such options
 */
export function identityProviderTls(jaasOptions: Properties): TlsSettings | undefined {
  const options = [...jaasOptions]
    .map(([name, value]) => [name.replace(/^oauth\./, ''), value] as const)
    .filter(([name]) => name.startsWith('ssl.'));
  return options.length === 0 ? undefined : { ...clientTls(new Map(options)), checksHostName: true };
}

/** An address for messages, without parameters that may be secret. */
export function shownAddress(url: string): string {
  return URL.canParse(url) ? url.replace(/[?#].*$/s, '').replace(/\/\/[^/]*@/, '//') : 'the address';
}
