/* Protocols and cipher suites: settings have Java's names, and OpenSSL has its own. */

import { tlsError } from './store.ts';

/** Java accepts the older names too, but does not use them. */
const OLD_PROTOCOLS: ReadonlySet<string> = new Set(['TLSv1.1', 'TLSv1', 'SSLv3', 'SSLv2Hello']);
const PROTOCOLS = ['TLSv1.2', 'TLSv1.3'] as const;

interface ProtocolRange {
  readonly minVersion: (typeof PROTOCOLS)[number];
  readonly maxVersion: (typeof PROTOCOLS)[number];
}

export function protocolRange(enabled: readonly string[]): ProtocolRange {
  const unknown = enabled.find(name => !OLD_PROTOCOLS.has(name) && !PROTOCOLS.some(each => each === name));
  const known = PROTOCOLS.filter(name => enabled.includes(name));
  if (unknown !== undefined || known.length === 0) {
    const why = unknown === undefined ? 'is not safe any more' : `has the unknown protocol ${unknown}`;
    throw tlsError(`ssl.enabled.protocols=${enabled.join(',')} ${why}: use ${PROTOCOLS.join(',')}`);
  }
  return { minVersion: known[0]!, maxVersion: known.at(-1)! };
}

/** Those of TLS 1.3 have the same names everywhere. */
const TLS_13 = ['TLS_AES_256_GCM_SHA384', 'TLS_AES_128_GCM_SHA256', 'TLS_CHACHA20_POLY1305_SHA256'];

/** For TLS 1.2: what Java and OpenSSL call the key exchange, and the cipher with its hash. */
const EXCHANGES: Readonly<Record<string, string>> = {
  ECDHE_ECDSA: 'ECDHE-ECDSA-',
  ECDHE_RSA: 'ECDHE-RSA-',
  DHE_RSA: 'DHE-RSA-',
  RSA: '',
};
const CIPHERS: Readonly<Record<string, string>> = {
  AES_256_GCM_SHA384: 'AES256-GCM-SHA384',
  AES_128_GCM_SHA256: 'AES128-GCM-SHA256',
  CHACHA20_POLY1305_SHA256: 'CHACHA20-POLY1305',
  AES_256_CBC_SHA384: 'AES256-SHA384',
  AES_256_CBC_SHA256: 'AES256-SHA256',
  AES_128_CBC_SHA256: 'AES128-SHA256',
  AES_256_CBC_SHA: 'AES256-SHA',
  AES_128_CBC_SHA: 'AES128-SHA',
};

/** The suites as Node expects them; undefined for its default. */
export function opensslCiphers(suites: readonly string[]): string | undefined {
  if (suites.length === 0) return undefined;
  return suites.map(opensslCipher).join(':');
}

function opensslCipher(suite: string): string {
  if (TLS_13.includes(suite)) return suite;
  const [, exchange = '', cipher = ''] = /^TLS_(.+)_WITH_(.+)$/.exec(suite) ?? [];
  const [first, second] = [EXCHANGES[exchange], CIPHERS[cipher]];
  if (first !== undefined && second !== undefined) return `${first}${second}`;
  throw tlsError(
    `ssl.cipher.suites has ${suite}, which is unknown or not safe: use names such as ${TLS_13[0]} and TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384`,
  );
}
