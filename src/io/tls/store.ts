import type { KeyObject, X509Certificate } from 'node:crypto';
import { NetworkError } from '../../model/ports.ts';

export type Side = 'server' | 'client';

/** A private key with its certificate and those that signed it. */
export interface KeyEntry {
  readonly key: KeyObject;
  /** The own certificate first, then in each place the one that signed the one before it. */
  readonly chain: readonly X509Certificate[];
}

/** The keys and certificates in a key store or a trust store. */
export interface StoreContent {
  readonly entries: readonly KeyEntry[];
  readonly trusted: readonly X509Certificate[];
}

export interface StoreSource {
  /** Begins error messages: the setting and the file. */
  readonly name: string;
  readonly password: string | undefined;
  /** By default the password of the store. */
  readonly keyPassword: string | undefined;
  /** The setting of the password, for error messages. */
  readonly passwordSetting: string;
  /** A trust store may have private keys with passwords of their own. Nobody needs them, so they stay encrypted. */
  readonly isTrustStore?: boolean;
}

/** An error of certificates, keys or handshakes. */
export function tlsError(text: string): NetworkError {
  return new NetworkError('ETLS', text);
}

/** The certificate of a key and those that signed it, of all that are in a store; none if the key has none there. */
export function chainOf(key: KeyObject, certificates: readonly X509Certificate[]): X509Certificate[] {
  const chain: X509Certificate[] = [];
  let next = certificates.find(certificate => certificate.checkPrivateKey(key));
  while (next !== undefined) {
    const current = next;
    chain.push(current);
    next = certificates.find(
      each => !chain.includes(each) && current.checkIssued(each) && current.verify(each.publicKey),
    );
  }
  return chain;
}
