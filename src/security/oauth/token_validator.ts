import type { Failure } from '../../model/failure.ts';
import { refuseToken } from './web_token.ts';

/** The client that a valid token of OAUTHBEARER names. */
export interface TokenIdentity {
  /** The name of the user, without `User:`. */
  readonly user: string;
  /** When the token expires, in wall-clock milliseconds. */
  readonly expiryMs: number;
}

/** Decides about the tokens with which clients log in. */
export interface TokenValidator {
  /** Waits for the keys of the identity provider if they are not there yet. The failure's text is for the log. */
  validate(token: string): Promise<TokenIdentity | Failure>;
  /** Stops to fetch keys. */
  stop(): void;
}

/** The refusal of a token without a signature. Clients get its text: it says nothing about users or keys. */
export const UNSIGNED_TOKEN = refuseToken(
  'it is unsigned (alg "none"), and this listener accepts only tokens that the identity provider has signed. Set sasl.oauthbearer.token.endpoint.url at the client, with OAuthBearerLoginCallbackHandler in Java or sasl.oauthbearer.method=oidc in librdkafka',
);
