import crypto from 'node:crypto';
import { promisify } from 'node:util';
import type { PasswordHash } from '../settings/console_users.ts';

const scrypt = promisify<crypto.BinaryLike, crypto.BinaryLike, number, crypto.ScryptOptions, Buffer>(
  crypto.scrypt,
);
const KEY_BYTES = 32;
const SALT_BYTES = 16;
/** With these parameters a hash takes about 0.1 s and 32 MiB. */
const PARAMETERS = { cost: 32_768, blockSize: 8, parallelism: 1 };

/** Used for unknown users, so that the time of an answer does not reveal which users exist. */
const NOBODY: PasswordHash = { ...PARAMETERS, salt: 'AAAAAAAAAAAAAAAAAAAAAA', key: '' };

/** Checks a password; always false without a hash. */
export async function isPassword(password: string, hash: PasswordHash = NOBODY): Promise<boolean> {
  const expected = Buffer.from(hash.key, 'base64url');
  const found = await scrypt(password, Buffer.from(hash.salt, 'base64url'), KEY_BYTES, scryptOptions(hash));
  return expected.length === found.length && crypto.timingSafeEqual(found, expected);
}

function scryptOptions({
  blockSize,
  cost,
  parallelism,
}: Pick<PasswordHash, 'cost' | 'blockSize' | 'parallelism'>) {
  return { N: cost, r: blockSize, p: parallelism, maxmem: 256 * cost * blockSize };
}

/** Creates the hash for an entry in `console.auth`. */
export async function hashPassword(password: string): Promise<string> {
  const salt = crypto.randomBytes(SALT_BYTES);
  const key = await scrypt(password, salt, KEY_BYTES, scryptOptions(PARAMETERS));
  const { blockSize, cost, parallelism } = PARAMETERS;
  return `scrypt$${cost}$${blockSize}$${parallelism}$${salt.toString('base64url')}$${key.toString('base64url')}`;
}
