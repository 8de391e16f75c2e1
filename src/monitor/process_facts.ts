import type { MemoryLimits } from '../model/memory_budgets.ts';

export interface MemoryUse {
  readonly limits: MemoryLimits;
  /** The lowest values of the last seconds, so that garbage counts little. */
  readonly used: MemoryLimits;
}

/** How late timers fired because the event loop was busy. */
export interface EventLoopDelay {
  readonly meanMs: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

/** A port: what the operating system knows of the process. Values are undefined where the system can't tell. */
export interface ProcessFacts {
  readonly startedMs: number;
  cpuSeconds(): { readonly user: number; readonly system: number };
  memoryBytes(): { readonly resident: number; readonly heapUsed: number; readonly heapTotal: number };
  /** Undefined if the node shares its process. */
  memoryUse?(): MemoryUse | undefined;
  openFiles(): { readonly open: number; readonly most: number | undefined } | undefined;
  /** Bytes that the disk read and wrote for the process. */
  diskBytes(): { readonly read: number; readonly written: number } | undefined;
  /** The fraction of the time since the last call in which the event loop was busy. */
  busyFraction(): number;
  /** Since the last call. */
  eventLoopDelay(): EventLoopDelay;
}
