import dns from 'node:dns';
import net from 'node:net';
import v8 from 'node:v8';

/** Number of connections that the system accepts before this process does. Systems reduce it to their own limit. */
const BACKLOG = 1_024;

/** The internals of Node's server. */
interface ServerInside {
  /** Listens on an address; on all with null. */
  _listen2?: (address: string | null, port: number, family: number, backlog: number) => void;
}

/**
 * Lets a server listen, and emit `listening` or `error`. Node's public method would load its modules for child processes
 * first, which takes 2 % of the start of a node.
 * @param host empty for all addresses
 */
export function listen(server: net.Server, host: string, port: number): void {
  const listenAt = (server as ServerInside)._listen2?.bind(server);
  // Only the public method refuses an invalid port.
  if (listenAt === undefined || port !== (port & 0xffff)) {
    server.listen({ host: host === '' ? undefined : host, port, backlog: BACKLOG, exclusive: true });
  } else if (host === '' || net.isIPv4(host)) {
    listenAt(host === '' ? null : host, port, 4, BACKLOG);
  } else {
    dns.lookup(host, { all: true }, (error, addresses) => {
      if (error !== null) {
        server.emit('error', error);
        return;
      }
      // A link-local address would need the name of its interface.
      const { address, family } = addresses.find(each => !each.address.startsWith('fe80:')) ?? addresses[0]!;
      listenAt(address, port, family, BACKLOG);
    });
  }
}

let isCompiled = false;

/**
 * To be called before a server listens on a host. Unless that is an IPv4 address, Node tests it with its regular expression
 * for IPv6 addresses, which V8 would compile twice: 5 ms of a start instead of 2.
 */
export function prepareHost(host: string): void {
  if (isCompiled || host === '' || net.isIPv4(host)) return;
  isCompiled = true;
  v8.setFlagsFromString('--no-regexp-tier-up');
  net.isIPv6(host);
  v8.setFlagsFromString('--regexp-tier-up');
}
