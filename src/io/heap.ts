import v8 from 'node:v8';

const HEAP_FLAGS = [
  // Growth of the heap between two full collections, in percent of the live objects. Record batches count as well, although
  // they are outside of the heap and live for milliseconds. With V8's default, a node with 20 MB of live objects collects
  // every 8 MB, and spends half of its CPU time on that. A higher value would waste memory on nodes with many partitions.
  '--heap-growing-percent=200',
  // V8 collects young objects when 32 MB of record batches are among them. If another thread frees the batches, V8 still
  // counts them a moment later and collects again, which promotes the survivors and causes a full collection every 64 MB.
  '--no-concurrent-array-buffer-sweeping',
  // Objects of waiting requests survive a collection. V8 would then allocate those of all later requests in the old
  // generation, where they keep young objects alive long after the response.
  '--no-allocation-site-pretenuring',
];

/**
 * Tunes the garbage collector for a node. Call it once, before the node starts: V8's threads read flags without locks, so a
 * flag that changes under load can crash the process. No other code sets flags of V8.
 */
export function tuneHeap(): void {
  v8.setFlagsFromString(HEAP_FLAGS.join(' '));
}
