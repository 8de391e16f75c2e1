import { isIP } from 'node:net';
import process from 'node:process';
import { getProxyForUrl } from 'proxy-from-env';
import { isLoopback } from '../../settings/address.ts';

/** Link-local addresses, and the range in which AWS serves credentials over IPv6. */
const LINK_LOCAL = /^(169\.254\.\d+\.\d+$|fe[89ab][\da-f]:|fd00:ec2:)/;

/**
 * The proxy that the environment names for a request. Addresses of this machine and its link mean another machine to a
 * proxy, and never get one. ALL_PROXY is ignored, since it mostly names a SOCKS server.
 * @throws an error with the name InvalidProxy, which does not repeat the variable's value
 */
export function findProxy(target: URL): URL | undefined {
  const variable = target.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const value = process.env[variable.toLowerCase()] || process.env[variable];
  const host = target.hostname.replace(/^\[|\]$/g, '');
  if (!value || isLoopback(host) || LINK_LOCAL.test(host) || isExempt(target)) return undefined;
  const proxy = parseProxy(value.includes('://') ? value : `http://${value}`);
  if (proxy !== undefined) return proxy;
  throw Object.assign(new Error(`${variable} is not the URL of an HTTP proxy`), { name: 'InvalidProxy' });
}

/** As with curl and Go, a name in NO_PROXY covers the names below it, such as those of buckets. */
function isExempt({ hostname, port, protocol }: URL): boolean {
  const labels = hostname.split('.');
  const names = isIP(hostname) ? [hostname] : labels.map((_, at) => labels.slice(at).join('.'));
  return names
    .filter(Boolean)
    .some(name => getProxyForUrl(`${protocol}//${name}${port && `:${port}`}`) === '');
}

function parseProxy(text: string): URL | undefined {
  try {
    const url = new URL(text);
    decodeURIComponent(`${url.username}:${url.password}`);
    // A `/`, `?` or `#` in a password ends the host early, and messages would show the login in its place.
    return /^https?:$/.test(url.protocol) && !`${url.pathname}${url.search}${url.hash}`.includes('@')
      ? url
      : undefined;
  } catch {
    return undefined;
  }
}
