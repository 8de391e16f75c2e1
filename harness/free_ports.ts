/* Ports that stay free while their node restarts, also if other runs of the suite use the same machine. */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';

const HOST = '127.0.0.1';
/** Systems give higher ports to outgoing connections and to servers that ask for any port. */
const RANGE = [20_000, 32_000] as const;
const MAX_ATTEMPTS = 1_000;

/** Finds free TCP ports, and reserves them until this process exits. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  for (let attempt = 0; ports.length < count; attempt++) {
    if (attempt === MAX_ATTEMPTS)
      throw new Error(`Cannot find ${count} free ports from ${RANGE.join(' to ')} on ${HOST}`);
    const port = randomInt(...RANGE);
    if (await reserve(port)) ports.push(port);
  }
  return ports;
}

/** The UDP port with the same number serves as a lock among processes. */
async function reserve(port: number): Promise<boolean> {
  const lock = createSocket('udp4').unref();
  try {
    await once(lock.bind(port, HOST), 'listening');
    const server = createServer();
    await once(server.listen(port, HOST), 'listening');
    await once(server.close(), 'close');
    return true;
  } catch {
    lock.close();
    return false;
  }
}
