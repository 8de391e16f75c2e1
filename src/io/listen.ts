import net from 'node:net';
import v8 from 'node:v8';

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
