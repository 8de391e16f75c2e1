import v8 from 'node:v8';

/*
 * The growth of the heap between two full collections, in percent of the live objects. The memory of record batches
 * counts as well, although it is outside of the heap and lives for a few milliseconds only. With V8's default, a node
 * with 20 MB of live objects collects every 8 MB, and spends half of its CPU time on that.
 */
const MAX_GROWTH_PERCENT = 500;
/** A node with many partitions would otherwise keep several times its live objects in memory. */
const MIN_GROWTH_PERCENT = 100;
/** The growth that is enough for a large heap, unless {@link MIN_GROWTH_PERCENT} is more. */
const GROWTH_BYTES = 200 * 1024 * 1024;
/** Stands for V8's own way to choose. */
const DEFAULT_PERCENT = 0;
/**
 * V8 collects young objects when 32 MB of record batches are among them. If it frees these in a thread of its own, it
 * still counts them a moment later, and collects again. What survives both is collected only with the whole heap, so that
 * a node under load would do this for every 64 MB.
 */
const FREES_IN_THREAD = '--concurrent-array-buffer-sweeping';
const FREES_AT_ONCE = '--no-concurrent-array-buffer-sweeping';
/**
 * The objects of requests that wait survive a collection. V8 would then make those of all later requests in the old
 * generation, where they keep young objects alive long after the response.
 */
const MAKES_OLD = '--allocation-site-pretenuring';
const MAKES_YOUNG = '--no-allocation-site-pretenuring';

/**
 * Tunes the garbage collector of this process for a node. Call it when the code is loaded and before there is much to
 * collect: V8 compiles again what was compiled with other flags, Node's own modules too.
 */
export function tuneHeap(): void {
  adaptHeap();
  v8.setFlagsFromString(FREES_AT_ONCE);
  v8.setFlagsFromString(MAKES_YOUNG);
}

/** To be called several times a second. V8 reads the growth at the end of each full collection. */
export function adaptHeap(): void {
  setGrowth(growthPercent(v8.getHeapStatistics().used_heap_size));
}

/** The growth between two full collections for a heap with this many bytes of objects, in percent. */
export function growthPercent(usedBytes: number): number {
  const percent = Math.round((100 * GROWTH_BYTES) / usedBytes);
  return Math.max(MIN_GROWTH_PERCENT, Math.min(MAX_GROWTH_PERCENT, percent));
}

/** Does something with V8's flags as they were before {@link tuneHeap}. */
export function withDefaultHeap(work: () => void): void {
  setGrowth(DEFAULT_PERCENT);
  v8.setFlagsFromString(FREES_IN_THREAD);
  v8.setFlagsFromString(MAKES_OLD);
  work();
  tuneHeap();
}

let growth = DEFAULT_PERCENT;

function setGrowth(percent: number): void {
  if (percent === growth) return;
  growth = percent;
  v8.setFlagsFromString(`--heap-growing-percent=${percent}`);
}
