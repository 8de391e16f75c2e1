/** A client that has proved who it is. */
export interface SaslIdentity {
  /** `User:alice`. */
  readonly principal: string;
  /** Whether the client logged in with a delegation token. */
  readonly isToken: boolean;
  /** When its credentials end, in wall-clock milliseconds; undefined for never. */
  readonly expiryMs: number | undefined;
}

/** Refuses a login. */
export interface SaslRefusal {
  /** For the audit log. It may tell which users exist, so clients get it only if {@link isPublic}. */
  readonly refused: string;
  /** Whether the reason follows from the client's messages alone. */
  readonly isPublic?: boolean;
  /** The name of the user that the client gave, if it gave one. */
  readonly user?: string | undefined;
}

/** The answer to a message of a client. With an identity the login is complete; without one the client goes on. */
export type SaslAnswer =
  | { readonly bytes: Buffer; readonly identity?: SaslIdentity | undefined }
  | SaslRefusal;

/** The server's side of one login (RFC 4422). It ends with an identity or a refusal. */
export interface SaslExchange {
  /** @param message copied by the exchange if it needs the bytes later */
  next(message: Buffer): SaslAnswer | Promise<SaslAnswer>;
}

/** The text of a message; undefined if the bytes are not UTF-8. */
export function textOf(message: Buffer): string | undefined {
  const text = message.toString('utf8');
  // Invalid bytes are replaced, so that several names would become the same.
  return Buffer.byteLength(text) === message.length && Buffer.from(text).equals(message) ? text : undefined;
}
