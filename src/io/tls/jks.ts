import { createPrivateKey, X509Certificate } from 'node:crypto';
import { type KeyEntry, type StoreContent, type StoreSource, tlsError } from './store.ts';

/** Reads a store in Java's own format. Without a password, its certificates are read unchecked, as Java does. */
export async function readJks(bytes: Buffer, source: StoreSource): Promise<StoreContent> {
  const { default: jks } = await import('jks-js');
  const { keyPassword, name, password, passwordSetting } = source;
  let stored: ReturnType<typeof jks.parseJks>;
  try {
    stored = jks.parseJks(bytes, password ?? '');
  } catch (error) {
    if (!(error instanceof Error) || !error.message.includes('Password verification')) {
      throw tlsError(`${name}: the JKS store is damaged`);
    }
    throw tlsError(`${name}: the password is wrong, or the JKS store is damaged: set ${passwordSetting}`);
  }
  const entries: KeyEntry[] = [];
  const trusted: X509Certificate[] = [];
  for (const entry of stored) {
    if ('cert' in entry) {
      trusted.push(new X509Certificate(entry.cert.value));
      continue;
    }
    const chain = entry.chain.map(({ value }) => new X509Certificate(value));
    // Java trusts the own certificate of each key, but none that signed it.
    trusted.push(...chain.slice(0, 1));
    const secret = keyPassword ?? password;
    if (source.isTrustStore || secret === undefined) continue;
    try {
      entries.push({ key: createPrivateKey(jks.decrypt(entry.protectedPrivateKey, secret)), chain });
    } catch {
      throw tlsError(`${name}: the private key ${entry.alias} has another password: set ssl.key.password`);
    }
  }
  return { entries, trusted };
}
