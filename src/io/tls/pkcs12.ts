import { createPrivateKey, type KeyObject, pbkdf2Sync, X509Certificate } from 'node:crypto';
import type { asn1, pkcs12 } from 'node-forge';
import { chainOf, type StoreContent, type StoreSource, tlsError } from './store.ts';

/** Java flags the certificates that it trusts with this attribute. */
const TRUSTED_OID = '2.16.840.1.113894.746875.1.1';
const TRUSTED = 'trustedKeyUsage';

/** Node-forge would derive keys in JavaScript, and hold the event loop for several times as long. */
interface KeyDerivation {
  readonly pkcs5: { pbkdf2: typeof deriveKey };
}

function deriveKey(
  password: string,
  salt: string,
  rounds: number,
  keyBytes: number,
  digest?: { readonly algorithm: string } | null,
): string {
  const hash = digest?.algorithm ?? 'sha1';
  return pbkdf2Sync(password, Buffer.from(salt, 'latin1'), rounds, keyBytes, hash).toString('latin1');
}

/**
 * Reads a PKCS#12 store. OpenSSL, as Node has it, reads neither stores without a key nor those with the ciphers of older
 * tools.
 */
export async function readPkcs12(bytes: Buffer, source: StoreSource): Promise<StoreContent> {
  const { default: forge } = await import('node-forge');
  const { password, name, passwordSetting } = source;
  forge.pki.oids[TRUSTED_OID] = TRUSTED;
  (forge as unknown as KeyDerivation).pkcs5.pbkdf2 = deriveKey;
  let bags: pkcs12.Bag[];
  try {
    const store = forge.asn1.fromDer(bytes.toString('latin1'), false);
    // Without a password the store is read unchecked, as Java does: its last part is the checksum.
    if (password === undefined) (store.value as asn1.Asn1[]).splice(2);
    const opened = forge.pkcs12.pkcs12FromAsn1(store, false, password);
    bags = opened.safeContents.flatMap(({ safeBags }) => safeBags);
  } catch (error) {
    const text = error instanceof Error ? error.message : String(error);
    const isSecret = password === undefined || /password|decrypt/i.test(text);
    throw tlsError(
      isSecret
        ? `${name}: the password is ${password === undefined ? 'missing' : 'wrong'}: set ${passwordSetting}`
        : `${name}: the PKCS#12 store can not be read: ${text}`,
    );
  }
  const derOf = (value: asn1.Asn1) => Buffer.from(forge.asn1.toDer(value).getBytes(), 'latin1');
  const keys: KeyObject[] = [];
  const certificates: X509Certificate[] = [];
  const flagged: X509Certificate[] = [];
  for (const bag of bags) {
    if (bag.type === forge.pki.oids['certBag']) {
      const value = bag.cert ? forge.pki.certificateToAsn1(bag.cert) : bag.asn1;
      const certificate = new X509Certificate(derOf(value));
      certificates.push(certificate);
      if (TRUSTED in bag.attributes) flagged.push(certificate);
    } else {
      const pem = bag.key ? forge.pki.privateKeyToPem(bag.key) : undefined;
      keys.push(createPrivateKey(pem ?? { key: derOf(bag.asn1), format: 'der', type: 'pkcs8' }));
    }
  }
  const entries = keys.map(key => ({ key, chain: chainOf(key, certificates) }));
  const own = entries.flatMap(({ chain }) => chain.slice(0, 1));
  // Java trusts the own certificate of each key, but none that signed it. Other tools than Java's flag nothing.
  return { entries, trusted: keys.length + flagged.length === 0 ? certificates : [...own, ...flagged] };
}
