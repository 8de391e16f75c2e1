/*
 * The shares of Node's thread pool. The pool has one queue, so an fsync would wait behind all reads that came before it.
 * Each kind of call therefore waits in a queue of its own here, and takes only its share of the threads.
 *
 * The callers bound these queues: a request reads one partition at a time, and a log has one fsync at a time.
 */
import process from 'node:process';
import type { DiskCallWatcher } from '../model/ports.ts';
import { TaskSlots } from '../model/tasks/task_slots.ts';
import { descriptorBudget } from './descriptor_budget.ts';

/** The size of the pool without UV_THREADPOOL_SIZE. `bin/odradek` sets that variable for a node. */
const DEFAULT_THREADS = 4;
/** Further threads stay unused. This keeps the calls through Koffi far below 256, at which it throws. */
const MAX_THREADS = 128;
/** Each running call holds a file open. The lowest limit of open files has room for this many. */
const ALWAYS_USABLE_THREADS = 16;

interface ThreadShares {
  readonly reads: number;
  readonly background: number;
  readonly syncs: number;
}

/**
 * Divides the pool. Lookups of host names take up to half of it, so the share of reads is only a quarter.
 * @param poolSize the value of UV_THREADPOOL_SIZE
 * @param maxFiles the budget of open files, of which further threads take at most half
 */
export function threadShares(
  poolSize: string | undefined,
  maxFiles = () => descriptorBudget().files,
): ThreadShares {
  const wanted = poolSize === undefined ? DEFAULT_THREADS : Number.parseInt(poolSize, 10) || 1;
  const threads =
    wanted <= ALWAYS_USABLE_THREADS
      ? wanted
      : Math.max(ALWAYS_USABLE_THREADS, Math.min(wanted, MAX_THREADS, Math.floor(maxFiles() / 2)));
  const reads = Math.max(threads < DEFAULT_THREADS ? 1 : 2, Math.floor(threads / 4));
  const background = Math.max(1, Math.floor(threads / 8));
  return { reads, background, syncs: Math.max(DEFAULT_THREADS, threads - reads - background) };
}

const shares = threadShares(process.env.UV_THREADPOOL_SIZE);

/** The most calls that run at a time. */
export const MAX_RUNNING_CALLS = shares.reads + shares.background + shares.syncs;

export type Threads = Pick<TaskSlots, 'run'>;

/**
 * Only one ordinary read per thread enters the common queue at a time. So an urgent read waits for one round of them,
 * however many there are, and neither kind starves the other.
 */
function readQueues(all: TaskSlots, limit: () => number): (isUrgent: boolean) => Threads {
  const ordinary = through(new TaskSlots(limit), all);
  return isUrgent => (isUrgent ? all : ordinary);
}

function through(first: Threads, second: Threads): Threads {
  return { run: task => first.run(() => second.run(task)) };
}

/** The queues for the calls of a file. */
export interface FileThreads {
  /** Reads, including `sendfile`. */
  reads(isUrgent: boolean): Threads;
  /** Fsyncs of files and directories. */
  syncs(sizeBytes: number): Threads;
  /** Slow calls that no record waits for: dropping pages from the cache and freeing large files. */
  readonly background: Threads & Pick<TaskSlots, 'waitingCount'>;
}

const allSyncs = new TaskSlots(() => shares.syncs);
const allReads = new TaskSlots(() => shares.reads);

export const PROCESS_THREADS: FileThreads = {
  reads: readQueues(allReads, () => shares.reads),
  syncs: () => allSyncs,
  background: new TaskSlots(() => shares.background),
};

/** A hung call keeps its thread, so a log directory that has neighbours takes at most half of each share. */
export function directoryShare(kind: keyof ThreadShares, hasNeighbours: boolean, taken = 0): number {
  return hasNeighbours ? Math.max(1, Math.floor((shares[kind] - taken) / 2)) : shares[kind];
}

/** The queues of one log directory. With several neighbours it takes half of what they leave, since they may hang too. */
export function directoryThreads(watcher: DiskCallWatcher, directoryCount: () => number): FileThreads {
  const limit = (kind: keyof ThreadShares, taken: number): number =>
    directoryShare(kind, directoryCount() > 1, directoryCount() > 2 ? Math.max(0, taken) : 0);
  const readLimit = (): number => limit('reads', allReads.runningCount - ownReads.runningCount);
  const ownReads = new TaskSlots(readLimit);
  const ownSyncs: TaskSlots = new TaskSlots(() =>
    limit('syncs', allSyncs.runningCount - ownSyncs.runningCount),
  );
  const reads = readQueues(ownReads, readLimit);
  const syncs = through(ownSyncs, allSyncs);
  const background = new TaskSlots(() => limit('background', 0));
  const watched = (threads: Threads, ...call: Parameters<DiskCallWatcher>): Threads => ({
    run: task => threads.run(() => task().finally(watcher(...call))),
  });
  return {
    reads: isUrgent => watched(through(reads(isUrgent), PROCESS_THREADS.reads(isUrgent)), 'read', 0),
    syncs: sizeBytes => watched(syncs, 'sync', sizeBytes),
    background: {
      ...through(background, PROCESS_THREADS.background),
      get waitingCount() {
        return background.waitingCount;
      },
    },
  };
}
