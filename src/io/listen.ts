import type net from 'node:net';

/** Number of connections that the system accepts before this process does. Systems reduce it to their own limit. */
const BACKLOG = 1_024;

/**
 * Lets a server listen, and emit `listening` or `error`.
 * @param host empty for all addresses
 */
export function listen(server: net.Server, host: string, port: number): void {
  server.listen({ host: host === '' ? undefined : host, port, backlog: BACKLOG, exclusive: true });
}
