import { X509Certificate } from 'node:crypto';
import net from 'node:net';
import tls from 'node:tls';
import type { TlsSettings } from '../../model/security.ts';
import type { Credentials } from './credentials.ts';
import { WRONG_SIGNATURE } from './handshake_problems.ts';

export interface TlsPlace {
  readonly host: string;
  readonly port: number;
  readonly lookup?: net.LookupFunction;
  /** The memory for incoming bytes. */
  readonly onread?: net.OnReadOpts | undefined;
}

/**
 * Opens a connection with TLS. It is ready with the event `secureConnect`, unless the socket is destroyed by then.
 * Nothing that was written reaches a server that is not trusted.
 */
export function connectTls(
  { host, lookup, onread, port }: TlsPlace,
  { context, isIssuedByNamesake }: Credentials,
  { checksHostName }: TlsSettings,
): tls.TLSSocket {
  const checkServerIdentity = checksHostName ? tls.checkServerIdentity : () => undefined;
  const socket = tls.connect({
    host,
    port,
    ...(lookup && { lookup }),
    ...(onread && { onread }),
    secureContext: context,
    // Names of servers are sent in the clear, and an IP address is not allowed there.
    servername: net.isIP(host) === 0 ? host : '',
    checkServerIdentity,
    rejectUnauthorized: isIssuedByNamesake === undefined,
  });
  if (isIssuedByNamesake === undefined) return socket;
  return socket.once('secureConnect', () => {
    if (socket.authorized) return;
    const code = String(socket.authorizationError);
    const cert = socket.getPeerCertificate();
    const isTrusted = code === WRONG_SIGNATURE && isIssuedByNamesake(new X509Certificate(cert.raw));
    const error = isTrusted
      ? checkServerIdentity(host, cert)
      : Object.assign(new Error(code), { code, cert });
    if (error !== undefined) socket.destroy(error);
  });
}
