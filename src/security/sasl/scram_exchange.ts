import { createHash, createHmac, timingSafeEqual } from 'node:crypto';
import { MAX_SCRAM_MESSAGE_BYTES } from '../../model/limits.ts';
import type { ScramMechanism } from '../../model/security.ts';
import type { ScramCredential } from '../credentials.ts';
import { SCRAM_HASHES } from '../scram_credential.ts';
import type { SaslAnswer, SaslExchange, SaslIdentity } from './sasl_exchange.ts';
import { type ClientFirst, parseClientFinal, parseClientFirst } from './scram_messages.ts';

/** The channel binding of Kafka's clients, also when they give an authorization id. */
const NO_BINDING = 'n,,';
const REPEATED_NONCE =
  'the client repeats its nonce in the final message, as librdkafka before 2.6.1 does (also in kcat and confluent-kafka): upgrade to librdkafka 2.6.1 or later';

export interface ScramAccount {
  readonly credential: ScramCredential;
  /** Undefined if there is no such user, or no such token. */
  readonly identity: SaslIdentity | undefined;
}

/** The values that the final message of the client has to fit. */
interface Challenge {
  readonly first: ClientFirst;
  readonly account: ScramAccount;
  /** The nonces of both sides. */
  readonly nonce: string;
  readonly text: string;
}

/** One login with SCRAM. */
export class ScramExchange implements SaslExchange {
  readonly #mechanism: ScramMechanism;
  readonly #serverNonce: string;
  readonly #accountOf: (first: ClientFirst) => ScramAccount;
  /** Undefined before the client's first message. */
  #challenge: Challenge | undefined;

  constructor(
    mechanism: ScramMechanism,
    serverNonce: string,
    accountOf: (first: ClientFirst) => ScramAccount,
  ) {
    this.#mechanism = mechanism;
    this.#serverNonce = serverNonce;
    this.#accountOf = accountOf;
  }

  next(message: Buffer): SaslAnswer {
    if (message.length > MAX_SCRAM_MESSAGE_BYTES) {
      return { refused: `the message has ${message.length} bytes, more than SCRAM needs` };
    }
    return this.#challenge === undefined ? this.#begin(message) : this.#verify(message, this.#challenge);
  }

  #begin(message: Buffer): SaslAnswer {
    const first = parseClientFirst(message);
    if (first === undefined) return { refused: 'the first message is not one of SCRAM' };
    const { authorizationId, user } = first;
    if (authorizationId !== '' && authorizationId !== user) {
      return { refused: 'the client asked to act as another user', user };
    }
    const account = this.#accountOf(first);
    const { salt, iterations } = account.credential;
    const nonce = `${first.nonce}${this.#serverNonce}`;
    const text = `r=${nonce},s=${salt.toString('base64')},i=${iterations}`;
    this.#challenge = { first, account, nonce, text };
    return { bytes: Buffer.from(text) };
  }

  #verify(message: Buffer, { first, account, nonce, text }: Challenge): SaslAnswer {
    const { user } = first;
    const final = parseClientFinal(message);
    if (final === undefined) return { refused: 'the final message is not one of SCRAM', user };
    if (final.nonce === `${first.nonce}${nonce}`) return { refused: REPEATED_NONCE, isPublic: true, user };
    // Otherwise a message of another login could be used again (CVE-2024-56128).
    if (final.nonce !== nonce) return { refused: 'the final message belongs to another login', user };
    if (final.binding !== first.header && final.binding !== NO_BINDING) {
      return { refused: 'the final message has another channel binding', user };
    }
    const { credential, identity } = account;
    const { hash, sizeBytes } = SCRAM_HASHES[this.#mechanism];
    const signed = `${first.bare},${text},${final.withoutProof}`;
    const sign = (key: Buffer) => createHmac(hash, key).update(signed).digest();
    const signature = sign(credential.storedKey);
    const clientKey = Buffer.alloc(sizeBytes);
    for (let index = 0; index < sizeBytes; index++)
      clientKey[index] = signature[index]! ^ (final.proof[index] ?? 0);
    const storedKey = createHash(hash).update(clientKey).digest();
    const isRight = timingSafeEqual(storedKey, credential.storedKey) && final.proof.length === sizeBytes;
    if (identity === undefined) {
      return {
        refused: first.isToken ? 'unknown delegation token' : `unknown user for ${this.#mechanism}`,
        user,
      };
    }
    if (!isRight) return { refused: 'wrong password', user };
    return { bytes: Buffer.from(`v=${sign(credential.serverKey).toString('base64')}`), identity };
  }
}
