/* Why handshakes fail, in words that tell what to do. Node and OpenSSL have hundreds of codes; these are the usual ones. */

const UNTRUSTED =
  'its certificate is signed by no trusted authority: add the authority to the trust store (ssl.truststore.location)';
const NO_TLS = 'it does not use TLS there: check the port and security.protocol';
const REFUSED = 'it refuses the certificate of this side: it trusts another authority';
const NO_COMMON =
  'both sides have no protocol or cipher suite in common: compare ssl.enabled.protocols and ssl.cipher.suites';

/** OpenSSL's codes for a certificate whose CA is not in the trust store. */
export const UNKNOWN_AUTHORITY = /SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)|CERT_UNTRUSTED/;
/** OpenSSL's code for a certificate that the trusted CA with its issuer's name has not signed. */
export const WRONG_SIGNATURE = 'CERT_SIGNATURE_FAILURE';

const PROBLEMS: readonly (readonly [RegExp, string])[] = [
  [/CERT_HAS_EXPIRED/, 'its certificate has expired'],
  [/CERT_NOT_YET_VALID/, 'its certificate is not valid yet, or the clock of this machine is wrong'],
  [UNKNOWN_AUTHORITY, UNTRUSTED],
  [
    new RegExp(WRONG_SIGNATURE),
    'its certificate is not signed by the trusted authority of that name: add the right authority to the trust store. If it is there beside another of the same name, issue the certificate with an authority key identifier',
  ],
  [/INVALID_PURPOSE/, 'its certificate is not made for this side of a connection (extended key usage)'],
  [/WRONG_VERSION_NUMBER|HTTP_REQUEST|PACKET_LENGTH|RECORD_LAYER_FAILURE|UNKNOWN_PROTOCOL/, NO_TLS],
  [
    /DID_NOT_RETURN_A_CERTIFICATE|CERTIFICATE_REQUIRED/,
    'a client certificate is required: set ssl.keystore.location at the client',
  ],
  [/UNKNOWN_CA|BAD_CERTIFICATE|CERTIFICATE_UNKNOWN|CERTIFICATE_EXPIRED|UNSUPPORTED_CERTIFICATE/, REFUSED],
  [/UNSUPPORTED_PROTOCOL|PROTOCOL_VERSION|NO_SHARED_CIPHER|HANDSHAKE_FAILURE|NO_PROTOCOLS/, NO_COMMON],
  [
    /ECONNRESET|EPIPE|ECONNABORTED/,
    'it closed the connection during the handshake: it may not use TLS, or have reached a limit of connections',
  ],
];

/** Whether an error of a socket is one of TLS. */
export function isTlsCode(code: string): boolean {
  return code.startsWith('ERR_SSL_') || code.startsWith('ERR_TLS_') || code === 'EPROTO';
}

/** An error of a handshake. Some have the certificate of the peer, with the names that it is for. */
interface HandshakeError extends NodeJS.ErrnoException {
  readonly cert?: { readonly subjectaltname?: string };
}

/** The reason for a failed handshake, as a sentence about the other side ("it"). */
export function explainHandshake(error: HandshakeError): string {
  const { cert, code = '', message } = error;
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    const names = cert?.subjectaltname ?? 'it has no alternative names';
    return `its certificate is not for this host (${names}): connect by a name in the certificate, or make a certificate with this name`;
  }
  const text = `${code} ${message.replaceAll(' ', '_').toUpperCase()}`;
  return PROBLEMS.find(([pattern]) => pattern.test(text))?.[1] ?? (code || message);
}
