import { randomInt, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { DirectoryLock } from '../model/ports.ts';
import { errorCode } from './disk_errors.ts';

const PREFIX = '.lock-';
/** Prefix of a socket's name until it listens. */
const DRAFT = '.draft';

/**
 * Processes that start at the same moment see each other, and all release their locks. The first that tries again gets
 * the directory.
 */
const ATTEMPTS = 4;
const MAX_PAUSE_MS = 100;

/**
 * A lock for systems without the kernel's: a socket in the directory that the process listens on. A connection to it
 * shows whether the process lives, from every container of the machine. Only Linux has the addresses that this needs.
 */
export class SocketLock implements DirectoryLock {
  readonly #path: string;
  /** Undefined after the release. */
  #server: net.Server | undefined;

  private constructor(path: string, server: net.Server) {
    this.#path = path;
    this.#server = server;
  }

  /**
   * @returns undefined if another process has the directory
   * @throws the system's error if the file system has no sockets
   */
  static async take(folder: string): Promise<SocketLock | undefined> {
    for (let attempt = 1; ; attempt++) {
      const name = `${PREFIX}${randomUUID()}`;
      // Each process listens before it looks for others, so at least one of two sees the other.
      const lock = new SocketLock(path.join(folder, name), await listen(folder, name));
      if (!(await isHeldBySocket(folder, name))) return lock;
      lock.release();
      if (attempt === ATTEMPTS) return undefined;
      await sleep(randomInt(MAX_PAUSE_MS));
    }
  }

  release(): void {
    if (this.#server === undefined) return;
    this.#server.close();
    this.#server = undefined;
    fs.rmSync(this.#path, { force: true });
  }
}

async function listen(folder: string, name: string): Promise<net.Server> {
  const server = net.createServer(socket => socket.destroy());
  // A connection attempt shows that this process lives even if it can't be accepted.
  server.on('error', () => {});
  const draft = `${DRAFT}${name}`;
  await atAddress(folder, draft, async address => {
    server.listen({ path: address, readableAll: true, writableAll: true });
    await once(server, 'listening');
  });
  // The socket gets its name only now: other processes remove sockets that no process listens on.
  fs.renameSync(path.join(folder, draft), path.join(folder, name));
  return server.unref();
}

/**
 * Whether a process holds the directory with a {@link SocketLock}. Removes the sockets of dead processes.
 * @param own the name of this process's own socket
 */
export async function isHeldBySocket(folder: string, own?: string): Promise<boolean> {
  for (const entry of fs.readdirSync(folder, { withFileTypes: true })) {
    const { name } = entry;
    // The folders of a topic may have such a name too.
    if (!name.startsWith(PREFIX) || name === own || entry.isDirectory()) continue;
    const refusal = await atAddress(folder, name, refusalOf);
    if (refusal === 'ECONNREFUSED') fs.rmSync(path.join(folder, name), { force: true });
    // After any other error the process may live, and be too busy to accept.
    else if (refusal !== 'ENOENT') return true;
  }
  return false;
}

/** The system's error for a connection attempt; undefined if a process listens. */
async function refusalOf(address: string): Promise<string | undefined> {
  const socket = net.connect(address);
  try {
    await once(socket, 'connect');
    return undefined;
  } catch (error) {
    return errorCode(error);
  } finally {
    socket.destroy();
  }
}

/** Calls `use` with a short address for `name` in `folder`: the system truncates long ones. */
async function atAddress<T>(folder: string, name: string, use: (address: string) => Promise<T>): Promise<T> {
  const descriptor = fs.openSync(folder, 'r');
  try {
    return await use(`/proc/self/fd/${descriptor}/${name}`);
  } finally {
    fs.closeSync(descriptor);
  }
}
