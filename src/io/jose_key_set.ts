/* Verifies the signatures of tokens with jose. This module is loaded when a listener first reads its keys. */

import { createPublicKey, type JsonWebKey } from 'node:crypto';
import {
  type CryptoKey,
  compactVerify,
  createLocalJWKSet,
  decodeProtectedHeader,
  errors,
  type JWK,
} from 'jose';
import { MAX_TOKEN_KEYS, MAX_TRIED_KEYS } from '../model/limits.ts';
import type { KeySet, SignatureVerdict } from '../model/ports.ts';
import { TOKEN_ALGORITHMS } from '../security/oauth/web_token.ts';

/** Shorter RSA keys can be broken; RFC 7518 forbids them. */
const MIN_RSA_BITS = 2048;

/** Reads a JSON Web Key Set (RFC 7517). @returns undefined if the text is not one */
export function parseKeySet(text: string): KeySet | undefined {
  let keys: unknown;
  try {
    ({ keys } = JSON.parse(text) as { readonly keys?: unknown });
  } catch {
    return undefined;
  }
  if (!Array.isArray(keys)) return undefined;
  return new JoseKeySet(keys.slice(0, MAX_TOKEN_KEYS).flatMap(entry => signingKeyOf(entry) ?? []));
}

/** Undefined for unusable entries. jose notices these only at a login, when they have replaced the good keys already. */
function signingKeyOf(entry: unknown): JWK | undefined {
  const { alg, kid, kty, use = 'sig' } = Object(entry) as Readonly<Record<string, unknown>>;
  if ((kty !== 'RSA' && kty !== 'EC') || use !== 'sig') return undefined;
  try {
    const key = createPublicKey({ key: entry as JsonWebKey, format: 'jwk' });
    if (kty === 'RSA' && (key.asymmetricKeyDetails?.modulusLength ?? 0) < MIN_RSA_BITS) return undefined;
    return {
      ...(key.export({ format: 'jwk' }) as JWK),
      ...(typeof kid === 'string' && { kid }),
      ...(typeof alg === 'string' && { alg }),
    };
  } catch {
    return undefined;
  }
}

class JoseKeySet implements KeySet {
  readonly size: number;
  readonly #select: ReturnType<typeof createLocalJWKSet>;
  /**
   * The last verification; the next one waits for it. They run in the thread pool that fsync needs, and anyone can ask
   * for one. A connection has at most one login under way, so the connection limits bound this queue.
   */
  #last: Promise<unknown> = Promise.resolve();

  constructor(keys: JWK[]) {
    this.size = keys.length;
    this.#select = createLocalJWKSet({ keys });
  }

  async verify(token: string): Promise<SignatureVerdict> {
    const keys = await this.#keysFor(token);
    for (const key of keys) {
      const isSigned = this.#last
        .then(() => compactVerify(token, key, { algorithms: [...TOKEN_ALGORITHMS] }))
        .then(
          () => true,
          () => false,
        );
      this.#last = isSigned;
      if (await isSigned) return 'valid';
    }
    return keys.length === 0 ? 'unknown key' : 'invalid';
  }

  /** The keys that may have signed a token. There are several if it does not name its key. */
  async #keysFor(token: string): Promise<readonly CryptoKey[]> {
    try {
      return [await this.#select(decodeProtectedHeader(token))];
    } catch (error) {
      if (!(error instanceof errors.JWKSMultipleMatchingKeys)) return [];
      const keys: CryptoKey[] = [];
      for await (const key of error) if (keys.push(key) === MAX_TRIED_KEYS) break;
      return keys;
    }
  }
}
