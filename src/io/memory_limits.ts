import os from 'node:os';
import process from 'node:process';
import v8 from 'node:v8';
import type { MemoryLimits } from '../model/memory_budgets.ts';

const OLD_SPACE_OPTION = /--max[-_]old[-_]space[-_]size=(\d+)/g;

interface SystemMemory {
  /** Node's options, the strongest last. */
  readonly options: string;
  /** V8's limit, which includes up to 192 MB for young objects. */
  readonly heapBytes: number;
  readonly machineBytes: number;
  /** Without a limit it is undefined, 0 or huge, depending on the version of Node. */
  readonly containerBytes: number | undefined;
}

const systemMemory = (): SystemMemory => ({
  options: [process.env['NODE_OPTIONS'], ...process.execArgv].join(' '),
  heapBytes: v8.getHeapStatistics().heap_size_limit,
  machineBytes: os.totalmem(),
  containerBytes: process.constrainedMemory(),
});

/** @param processes the number of nodes that share the container or the machine */
export function memoryLimits(processes: number, system = systemMemory()): MemoryLimits {
  const oldSpaceMb = Number([...system.options.matchAll(OLD_SPACE_OPTION)].at(-1)?.[1]) || Infinity;
  const totalBytes = Math.min(system.machineBytes || Infinity, system.containerBytes || Infinity);
  return {
    heapBytes: Math.min(system.heapBytes, oldSpaceMb * 1024 * 1024),
    totalBytes: Math.floor(totalBytes / processes),
  };
}

/** The memory in use, counted as {@link memoryLimits} counts. */
export function usedMemory(): MemoryLimits {
  const old = v8.getHeapSpaceStatistics().filter(space => !space.space_name.startsWith('new_'));
  return {
    heapBytes: old.reduce((sum, space) => sum + space.space_used_size, 0),
    totalBytes: residentBytes(),
  };
}

function residentBytes(): number {
  try {
    return process.memoryUsage.rss();
  } catch {
    // On Linux it takes a file descriptor, and there may be none. The peak needs none.
    return process.resourceUsage().maxRSS * 1024;
  }
}
