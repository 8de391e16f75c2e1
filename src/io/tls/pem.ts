import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { chainOf, type StoreContent, type StoreSource, tlsError } from './store.ts';

/** A part of a PEM text, with the line breaks that OpenSSL needs. */
interface PemBlock {
  readonly label: string;
  readonly text: string;
}

const BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \1-----/gs;
const LINE_CHARACTERS = 64;

/**
 * Reads certificates and private keys. Settings often have PEM on one line, with spaces or `\n` as text where the lines
 * ended.
 */
export function readPem(text: string, source: StoreSource): StoreContent {
  const blocks = [...text.matchAll(BLOCK)].map(([, label, body]) => reflow(label!, body!));
  const certificates = blocks
    .filter(({ label }) => label.endsWith('CERTIFICATE'))
    .map(({ text: pem }, index) => {
      try {
        return new X509Certificate(pem);
      } catch {
        throw tlsError(`${source.name}: certificate ${index + 1} is damaged`);
      }
    });
  const keys = blocks
    .filter(({ label }) => !source.isTrustStore && label.endsWith('PRIVATE KEY'))
    .map(({ text: pem, label }) => readKey(pem, label, source));
  return {
    entries: keys.map(key => ({ key, chain: chainOf(key, certificates) })),
    trusted: certificates,
  };
}

function reflow(label: string, body: string): PemBlock {
  const lines = body.replaceAll(/\\r|\\n/g, '\n');
  // Keys in OpenSSL's old encryption begin with headers, which end with an empty line.
  const headers = /^\s*(Proc-Type:.*?\n\s*DEK-Info:[^\n]*)\n/s.exec(lines);
  const base64 = lines.slice(headers?.[0].length ?? 0).replaceAll(/\s+/g, '');
  const wrapped = base64.match(new RegExp(`.{1,${LINE_CHARACTERS}}`, 'g')) ?? [];
  const start = headers === null ? [] : [headers[1]!.replaceAll(/\s*\n\s*/g, '\n'), ''];
  return {
    label,
    text: [`-----BEGIN ${label}-----`, ...start, ...wrapped, `-----END ${label}-----`, ''].join('\n'),
  };
}

function readKey(pem: string, label: string, source: StoreSource): KeyObject {
  const passphrase = source.keyPassword ?? source.password;
  const isEncrypted = label.startsWith('ENCRYPTED') || pem.includes('Proc-Type:');
  if (isEncrypted && passphrase === undefined) {
    throw tlsError(`${source.name}: the private key is encrypted: set ssl.key.password`);
  }
  try {
    return createPrivateKey({ key: pem, passphrase });
  } catch {
    const why = isEncrypted ? 'ssl.key.password is wrong, or the private key' : 'the private key';
    throw tlsError(`${source.name}: ${why} is damaged`);
  }
}
