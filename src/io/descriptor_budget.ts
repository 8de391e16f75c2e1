/* The limit of open files of this process (`ulimit -n`), and its division between files and connections. */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import process from 'node:process';
import { MAX_DOUBTED_CONNECTIONS } from '../model/limits.ts';
import type { ConnectionBudget } from '../model/ports.ts';

/** Descriptors of Node itself, worker threads, listeners, locks, modules being loaded and running calls of `sendfile`. */
const FIXED_DESCRIPTORS = 48;
/** Lower limits are divided like this one. */
const MIN_LIMIT = 128;
/** The limit on systems that report none. Windows allows 8,192 files, and does not count sockets. */
const ASSUMED_LIMIT = 32_768;
/** Simultaneous connections of monitoring systems, probes and people. */
const MAX_HTTP_CONNECTIONS = 500;
/** A browser alone opens six connections, and must leave some for probes. */
const MIN_HTTP_CONNECTIONS = 20;
/** Descriptors that are left for connections from other nodes, and for all outgoing ones. */
const MAX_PEER_CONNECTIONS = 1_000;
const COMMAND_TIMEOUT_MS = 2_000;

interface DescriptorBudget extends ConnectionBudget {
  /** Open files, including those that consumers are being sent. */
  readonly files: number;
  /** Connections of all HTTP listeners together. */
  readonly http: number;
}

export function descriptorBudget(limit = descriptorLimit() ?? ASSUMED_LIMIT): DescriptorBudget {
  const usable = Math.max(limit, MIN_LIMIT) - FIXED_DESCRIPTORS;
  const percent = (share: number) => Math.floor((usable * share) / 100);
  const files = percent(25);
  const peers = Math.min(percent(10), MAX_PEER_CONNECTIONS);
  const http = Math.min(Math.max(percent(5), MIN_HTTP_CONNECTIONS), MAX_HTTP_CONNECTIONS);
  const doubted = Math.min(percent(5), MAX_DOUBTED_CONNECTIONS);
  return { limit, files, http, doubted, clients: usable - files - peers - http - doubted };
}

let known: { readonly limit: number | undefined } | undefined;

/** The limit at the first call; undefined if the system reports none. Node raises the soft limit to the hard one. */
export function descriptorLimit(): number | undefined {
  known ??= { limit: readLimit() };
  return known.limit;
}

function readLimit(): number | undefined {
  if (process.platform === 'win32') return undefined;
  try {
    if (process.platform === 'linux') {
      const limits = fs.readFileSync('/proc/self/limits', 'utf8');
      return Number(/^Max open files\s+(\d+)/m.exec(limits)?.[1]) || undefined;
    }
    // macOS and FreeBSD have a second limit, which may be lower.
    const text = execFileSync('/bin/sh', ['-c', 'ulimit -n; sysctl -n kern.maxfilesperproc; true'], {
      encoding: 'utf8',
      env: { PATH: '/usr/sbin:/sbin' },
      stdio: ['ignore', 'pipe', 'ignore'],
      timeout: COMMAND_TIMEOUT_MS,
    });
    const limits = text.match(/\d+/g);
    return limits === null ? undefined : Math.min(...limits.map(Number));
  } catch {
    return undefined;
  }
}
