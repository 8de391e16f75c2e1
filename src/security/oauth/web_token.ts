import { decodeProtectedHeader } from 'jose/decode/protected_header';
import { decodeJwt } from 'jose/jwt/decode';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';

export type Claims = Readonly<Record<string, unknown>>;

/** A JSON Web Token in its compact form (RFC 7519), decoded but not verified. */
export interface WebToken {
  readonly header: Claims;
  readonly claims: Claims;
  readonly text: string;
}

/**
 * The algorithms of RFC 7518 that sign with a private key. With `none` nobody signs, and with `HS256` everyone who knows
 * the public key can sign.
 */
export const TOKEN_ALGORITHMS: readonly string[] = ['RS', 'PS', 'ES'].flatMap(kind =>
  [256, 384, 512].map(bits => `${kind}${bits}`),
);

/** jose would also accept spaces and padding. */
const COMPACT = /^[\w-]+\.[\w-]+\.[\w-]*$/;

/** The failure of a login with a token. Its text may go to the log, so it has nothing of the token but its claims. */
export function refuseToken(why: string): Failure {
  return new Failure(Errors.SASL_AUTHENTICATION_FAILED, `Cannot accept the token: ${why}`);
}

export function parseWebToken(text: string): WebToken | Failure {
  const malformed = refuseToken('it is not a JSON Web Token in the compact form, which has three parts');
  if (!COMPACT.test(text)) return malformed;
  try {
    return { header: decodeProtectedHeader(text), claims: decodeJwt(text), text };
  } catch {
    return malformed;
  }
}

/** A time in a claim, which has seconds since 1970; undefined if the claim is missing or not a number. */
export function timeMs(claims: Claims, name: string): number | undefined {
  const seconds = claims[name];
  return typeof seconds === 'number' && Number.isFinite(seconds) ? seconds * 1000 : undefined;
}
