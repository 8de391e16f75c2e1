/* Converts IP addresses between text and the bytes in messages. */

const IPV4 = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})$/;
const MAPPED = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i;
const GROUPS = 8;

/** The 4 or 16 bytes of an address; undefined for other text. An IPv4 address written as IPv6 has 4. */
export function addressBytes(text: string): Buffer | undefined {
  const v4 = IPV4.exec(MAPPED.exec(text)?.[1] ?? text);
  if (v4 !== null) {
    const parts = v4.slice(1).map(Number);
    return parts.every(part => part <= 255) ? Buffer.from(parts) : undefined;
  }
  // A zone (fe80::1%eth0) has a meaning on this machine only.
  return v6Bytes(text.split('%', 1)[0]!);
}

function v6Bytes(text: string): Buffer | undefined {
  const halves = text.split('::');
  if (halves.length > 2) return undefined;
  const [head, tail] = halves.map(half => (half === '' ? [] : half.split(':')));
  if (head === undefined) return undefined;
  const missing = GROUPS - head.length - (tail?.length ?? 0);
  if (tail === undefined ? missing !== 0 : missing < 1) return undefined;
  const groups = [...head, ...Array<string>(tail === undefined ? 0 : missing).fill('0'), ...(tail ?? [])];
  if (!groups.every(group => /^[0-9a-f]{1,4}$/i.test(group))) return undefined;
  const bytes = Buffer.alloc(2 * GROUPS);
  for (const [index, group] of groups.entries()) bytes.writeUInt16BE(Number.parseInt(group, 16), 2 * index);
  return bytes;
}

/** The text of an address; undefined unless it has 4 or 16 bytes. */
export function addressText(bytes: Uint8Array): string | undefined {
  if (bytes.length === 4) return bytes.join('.');
  if (bytes.length !== 2 * GROUPS) return undefined;
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  return Array.from({ length: GROUPS }, (_, index) => view.readUInt16BE(2 * index).toString(16)).join(':');
}

interface IpNetwork {
  readonly address: Buffer;
  /** The number of leading bits that all addresses of the network share. */
  readonly bits: number;
}

/** Reads a network such as `10.0.0.0/8` or `fd00::/8`; undefined for other text. */
export function parseNetwork(text: string): IpNetwork | undefined {
  const match = /^([^/]+)\/(\d{1,3})$/.exec(text);
  const address = match === null ? undefined : addressBytes(match[1]!);
  const bits = Number(match?.[2]);
  return address !== undefined && bits <= 8 * address.length ? { address, bits } : undefined;
}

export function isInNetwork(host: Buffer, { address, bits }: IpNetwork): boolean {
  if (host.length !== address.length) return false;
  const whole = bits >> 3;
  if (host.compare(address, 0, whole, 0, whole) !== 0) return false;
  const rest = bits & 7;
  return rest === 0 || (host[whole]! ^ address[whole]!) >> (8 - rest) === 0;
}
