import { createHash, createHmac, timingSafeEqual } from 'node:crypto';
import type { SaslLogin, ScramMechanism } from '../../model/security.ts';
import {
  MAX_SCRAM_ITERATIONS,
  MIN_SCRAM_ITERATIONS,
  type Salting,
  SCRAM_HASHES,
  saltPassword,
} from '../scram_credential.ts';
import type { LoginSteps } from './login_steps.ts';

export type ScramLogin = Extract<SaslLogin, { username: string }> & { readonly mechanism: ScramMechanism };

/** Salts the password of a login. */
type SaltPassword = (login: ScramLogin, salting: Salting) => Buffer;

/**
 * Logs in with SCRAM (RFC 5802, RFC 7677). Neither side learns the password from the messages, and each proves to the
 * other that it knows it.
 * @param nonce new for each login; printable ASCII without commas
 */
export function* scramLogin(login: ScramLogin, nonce: string, salted: SaltPassword): LoginSteps {
  const { mechanism, username, isToken = false } = login;
  const first = `n=${escaped(username)},r=${nonce}${isToken ? ',tokenauth=true' : ''}`;
  const challenge = (yield Buffer.from(`${NO_CHANNEL_BINDING}${first}`)).toString();
  const parts = /^r=([\x21-\x2b\x2d-\x7e]+),s=([A-Za-z0-9+/]+={0,2}),i=([1-9]\d{0,8})(?:,.*)?$/.exec(
    challenge,
  );
  if (parts === null) return 'the server sent a challenge that is not valid';
  const [, serverNonce = '', salt = '', iterations = ''] = parts;
  if (!serverNonce.startsWith(nonce) || serverNonce.length === nonce.length)
    return 'the server answered another login';
  const salting = { salt: Buffer.from(salt, 'base64'), iterations: Number(iterations) };
  if (salting.iterations < MIN_SCRAM_ITERATIONS || salting.iterations > MAX_SCRAM_ITERATIONS) {
    return `the server asks for ${iterations} iterations, but only ${MIN_SCRAM_ITERATIONS} to ${MAX_SCRAM_ITERATIONS} are allowed`;
  }

  const { hash } = SCRAM_HASHES[mechanism];
  const keyed = (key: Uint8Array, text: string) => createHmac(hash, key).update(text).digest();
  const saltedPassword = salted(login, salting);
  const clientKey = keyed(saltedPassword, 'Client Key');
  const last = `c=${Buffer.from(NO_CHANNEL_BINDING).toString('base64')},r=${serverNonce}`;
  const exchange = `${first},${challenge},${last}`;
  const signature = keyed(createHash(hash).update(clientKey).digest(), exchange);
  const proof = clientKey.map((byte, index) => byte ^ signature[index]!);

  const outcome = (yield Buffer.from(`${last},p=${Buffer.from(proof).toString('base64')}`)).toString();
  const refusal = /^e=([^,]*)/.exec(outcome);
  if (refusal !== null) return `the server refused it: ${refusal[1]}`;
  const claimed = Buffer.from(/^v=([^,]*)/.exec(outcome)?.[1] ?? '');
  const expected = Buffer.from(keyed(keyed(saltedPassword, 'Server Key'), exchange).toString('base64'));
  return claimed.length === expected.length && timingSafeEqual(claimed, expected)
    ? undefined
    : 'the server could not prove that it knows the password, so it may not be the right one';
}

const NO_CHANNEL_BINDING = 'n,,';

const escaped = (username: string) => username.replaceAll('=', '=3D').replaceAll(',', '=2C');

/** Remembers the last password that was salted: every node of a cluster has the same salt for a user. */
export function rememberSalted(): SaltPassword {
  let last: { readonly login: ScramLogin; readonly salting: Salting; readonly salted: Buffer } | undefined;
  return (login, salting) => {
    const isKnown =
      last !== undefined &&
      last.login.mechanism === login.mechanism &&
      last.login.password === login.password &&
      last.salting.iterations === salting.iterations &&
      Buffer.from(last.salting.salt).equals(salting.salt);
    if (!isKnown) last = { login, salting, salted: saltPassword(login.mechanism, login.password, salting) };
    return last!.salted;
  };
}
