import type { X509Certificate } from 'node:crypto';
import fs from 'node:fs/promises';
import tls from 'node:tls';
import { NetworkError } from '../../model/ports.ts';
import type { StoreSettings, TlsSettings } from '../../model/security.ts';
import { subjectOf } from '../../security/names/distinguished_name.ts';
import { realTimers } from '../real_timers.ts';
import { opensslCiphers, protocolRange } from './java_names.ts';
import { readPem } from './pem.ts';
import { readStore } from './read_store.ts';
import { type KeyEntry, type Side, type StoreContent, tlsError } from './store.ts';

/** The keys and certificates of one side of a connection. */
export interface Credentials {
  readonly context: tls.SecureContext;
  /** The own certificate first; empty for a client without one. */
  readonly chain: readonly X509Certificate[];
  /** Whether the own trust store has the own certificate or its authority. Nodes that share it trust each other then. */
  readonly isTrustedHere: boolean;
  /**
   * Decides about a peer's certificate whose signature OpenSSL finds wrong, since it may have tried the wrong CA.
   * Undefined unless several trusted CAs have one subject.
   */
  readonly isIssuedByNamesake: ((certificate: X509Certificate) => boolean) | undefined;
}

/** TLS sessions can be resumed only with the same name, which matters to nobody else. */
const SESSION_CONTEXT = 'odradek';

/**
 * Reads the files of the settings.
 * @throws {NetworkError} that names the setting and the file that can't be used
 */
export function loadCredentials(settings: TlsSettings, side: Side): Promise<Credentials> {
  return withTlsErrors(load(settings, side));
}

/**
 * Reads the files of the settings as PEM, for a machine that does not have them. The key is not encrypted.
 * @throws {NetworkError} that names the setting and the file that can't be used
 */
export async function exportCredentials(
  settings: TlsSettings,
): Promise<Record<'key' | 'chain' | 'trusted', string | undefined>> {
  const [entry, trusted] = await withTlsErrors(
    Promise.all([ownEntry(settings), trustedCertificates(settings)]),
  );
  return {
    key: entry?.key.export({ type: 'pkcs8', format: 'pem' }).toString(),
    chain: entry?.chain.join(''),
    trusted: trusted?.join(''),
  };
}

async function withTlsErrors<Result>(reading: Promise<Result>): Promise<Result> {
  try {
    return await reading;
  } catch (error) {
    if (error instanceof NetworkError) throw error;
    // OpenSSL and the readers of stores throw many kinds of errors for damaged files.
    throw tlsError(`ssl.keystore or ssl.truststore is damaged: ${String(error)}`);
  }
}

async function load(settings: TlsSettings, side: Side): Promise<Credentials> {
  const entry = await ownEntry(settings);
  const trusted = await trustedCertificates(settings);
  if (side === 'server') {
    if (entry === undefined) {
      throw tlsError('TLS needs a private key and its certificate: set ssl.keystore.location');
    }
    // Otherwise everybody with a certificate of any public authority would be let in.
    if (settings.clientAuth !== 'none' && trusted === undefined) {
      throw tlsError(
        `ssl.client.auth=${settings.clientAuth} needs the authorities that sign the certificates of clients: set ssl.truststore.location`,
      );
    }
  }
  const options: tls.SecureContextOptions = {
    ...protocolRange(settings.enabledProtocols),
    honorCipherOrder: true,
    sessionIdContext: SESSION_CONTEXT,
    // Java trusts each certificate of a trust store, not only those of root authorities.
    allowPartialTrustChain: true,
  };
  const ciphers = opensslCiphers(settings.cipherSuites);
  if (ciphers !== undefined) options.ciphers = ciphers;
  if (trusted !== undefined) options.ca = trusted.map(String);
  if (entry !== undefined) {
    options.key = entry.key.export({ type: 'pkcs8', format: 'pem' });
    options.cert = entry.chain.map(String).join('');
  }
  const isIssuedByNamesake = await namesakeCheck(trusted ?? [], side === 'server' ? 'client' : 'server');
  try {
    const chain = entry?.chain ?? [];
    const isTrustedHere = chain.some(each => trusted?.some(other => isSameOrIssuer(other, each)));
    return { context: tls.createSecureContext(options), chain, isTrustedHere, isIssuedByNamesake };
  } catch (error) {
    throw tlsError(`OpenSSL refuses the key, the certificates or the cipher suites: ${String(error)}`);
  }
}

async function namesakeCheck(
  trusted: readonly X509Certificate[],
  peer: Side,
): Promise<Credentials['isIssuedByNamesake']> {
  const counts = new Map<string, number>();
  for (const { subject } of trusted) counts.set(subject, (counts.get(subject) ?? 0) + 1);
  const namesakes = trusted.filter(({ subject }) => counts.get(subject)! > 1);
  if (namesakes.length === 0) return undefined;
  const { isIssuedByOneOf } = await import('./namesake_authorities.ts');
  return certificate => isIssuedByOneOf(namesakes, certificate, peer);
}

function isSameOrIssuer(trusted: X509Certificate, certificate: X509Certificate): boolean {
  if (trusted.fingerprint256 === certificate.fingerprint256) return true;
  return certificate.checkIssued(trusted) && certificate.verify(trusted.publicKey);
}

/** The files whose content counts. */
export function filesOf({ keystore, truststore }: TlsSettings): string[] {
  return [keystore, truststore].flatMap(({ location }) => location ?? []);
}

async function ownEntry(settings: TlsSettings): Promise<KeyEntry | undefined> {
  const { certificateChainPem, keyPassword, keyPem, keystore } = settings;
  const passwords = { keyPassword, password: keystore.password, passwordSetting: 'ssl.keystore.password' };
  let name = 'ssl.keystore.key';
  let content: StoreContent;
  if (keyPem !== undefined || certificateChainPem !== undefined) {
    if (keystore.location !== undefined) {
      throw tlsError(
        'ssl.keystore.location and ssl.keystore.key both have the private key: set only one of them',
      );
    }
    content = readPem(`${keyPem ?? ''}\n${certificateChainPem ?? ''}`, { name, ...passwords });
  } else {
    if (keystore.location === undefined) return undefined;
    name = `ssl.keystore.location=${keystore.location}`;
    content = await readStore(await readFile(name, keystore.location), { name, ...passwords });
  }
  const [entry] = content.entries;
  if (entry === undefined) {
    const isLocked = content.trusted.length > 0 && keystore.password === undefined && keyPem === undefined;
    const advice = isLocked ? ', or ssl.keystore.password is missing' : '';
    throw tlsError(`${name}: there is no private key${advice}`);
  }
  checkOwn(entry, name);
  return entry;
}

function checkOwn({ chain, key }: KeyEntry, name: string): void {
  const [own] = chain;
  if (!own?.checkPrivateKey(key)) {
    throw tlsError(`${name}: no certificate there belongs to the private key`);
  }
}

/** The reason why others refuse a certificate at this time. */
export function validityProblem({ raw, validFrom, validTo }: X509Certificate): string | undefined {
  const nowMs = realTimers.wall();
  const subject = subjectOf(raw);
  if (Date.parse(validTo) < nowMs) {
    return `the certificate of ${subject} expired on ${validTo}: replace it`;
  }
  if (Date.parse(validFrom) > nowMs) {
    return `the certificate of ${subject} is not valid before ${validFrom}`;
  }
  return undefined;
}

async function trustedCertificates({
  trustedPem,
  truststore,
}: TlsSettings): Promise<readonly X509Certificate[] | undefined> {
  const source = passwordsOf(truststore);
  let name = 'ssl.truststore.certificates';
  let content: StoreContent;
  if (trustedPem !== undefined) content = readPem(trustedPem, { name, ...source });
  else {
    if (truststore.location === undefined) return undefined;
    name = `ssl.truststore.location=${truststore.location}`;
    content = await readStore(await readFile(name, truststore.location), { name, ...source });
  }
  if (content.trusted.length === 0) throw tlsError(`${name}: there are no trusted certificates`);
  return content.trusted;
}

function passwordsOf({ password }: StoreSettings) {
  return { password, keyPassword: undefined, passwordSetting: 'ssl.truststore.password', isTrustStore: true };
}

const WHY: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file',
  EACCES: 'this process may not read the file',
  EISDIR: 'it is a directory, not a file',
};

async function readFile(name: string, path: string): Promise<Buffer> {
  try {
    return await fs.readFile(path);
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    throw tlsError(`${name}: ${WHY[code] ?? `the file can not be read: ${code}`}`);
  }
}
