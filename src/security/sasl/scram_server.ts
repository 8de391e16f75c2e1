import { createHash, createHmac } from 'node:crypto';
import type { Random } from '../../model/ports.ts';
import type { ScramMechanism } from '../../model/security.ts';
import type { CredentialStore, ScramCredential } from '../credentials.ts';
import { MIN_SCRAM_ITERATIONS, SALT_BYTES, SCRAM_HASHES } from '../scram_credential.ts';
import type { SaslExchange } from './sasl_exchange.ts';
import { type ScramAccount, ScramExchange } from './scram_exchange.ts';
import type { ClientFirst } from './scram_messages.ts';

interface ScramServerOptions {
  readonly credentials: () => CredentialStore;
  readonly random: Random;
}

const NONCE_BYTES = 24;
const SECRET_BYTES = 32;

/** Lets clients log in with SCRAM (RFC 5802, RFC 7677). */
export class ScramServer {
  readonly #options: ScramServerOptions;
  /** Made when it is first needed. */
  #secret: Buffer | undefined;

  constructor(options: ScramServerOptions) {
    this.#options = options;
  }

  begin(mechanism: ScramMechanism): SaslExchange {
    const nonce = Buffer.from(this.#options.random.bytes(NONCE_BYTES)).toString('base64url');
    return new ScramExchange(mechanism, nonce, first => this.#accountOf(mechanism, first));
  }

  #accountOf(mechanism: ScramMechanism, { user, isToken }: ClientFirst): ScramAccount {
    const credentials = this.#options.credentials();
    if (isToken) {
      const known = credentials.token(mechanism, user);
      if (known === undefined) return { credential: this.#decoy(mechanism, user), identity: undefined };
      const { credential, token } = known;
      return { credential, identity: { principal: token.owner, isToken, expiryMs: token.expiryMs } };
    }
    const credential = credentials.scram(mechanism, user);
    return credential === undefined
      ? { credential: this.#decoy(mechanism, user), identity: undefined }
      : { credential, identity: { principal: `User:${user}`, isToken, expiryMs: undefined } };
  }

  /** An unknown user gets the same salt each time, so that the answer does not tell which users exist. */
  #decoy(mechanism: ScramMechanism, user: string): ScramCredential {
    const { hash, sizeBytes } = SCRAM_HASHES[mechanism];
    this.#secret ??= Buffer.from(this.#options.random.bytes(SECRET_BYTES));
    const secret = this.#secret;
    const derive = (purpose: string) =>
      createHmac('sha512', secret).update(`${purpose} ${mechanism} ${user}`).digest();
    const storedKey = createHash(hash).update(derive('key')).digest();
    return {
      salt: derive('salt').subarray(0, SALT_BYTES),
      storedKey,
      serverKey: storedKey.subarray(0, sizeBytes),
      iterations: MIN_SCRAM_ITERATIONS,
    };
  }
}
