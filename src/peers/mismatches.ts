/* The signs that a connection lacks the TLS or the login that a listener expects, and what to do then. */

/** A TLS listener answers plain text with an alert. As the size of a response, its first bytes are too large. */
const TLS_ALERT = Buffer.of(0x15, 0x03);

export function isTlsAlert(chunk: Buffer): boolean {
  return chunk.subarray(0, TLS_ALERT.length).equals(TLS_ALERT);
}

export const USE_TLS = 'set security.protocol to SSL, or to SASL_SSL if it also expects a login';
export const USE_LOGIN = 'set security.protocol to SASL_SSL or SASL_PLAINTEXT, and the credentials';
/** A node at a limit closes new connections without an answer too. */
export const MAY_BE_FULL =
  'The node may have reached a limit of connections (max.connections.per.ip, or open files): see its log';
