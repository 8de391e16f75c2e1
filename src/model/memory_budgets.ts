import {
  MAX_FETCH_SESSION_PARTITIONS,
  MAX_FETCHED_BYTES,
  MAX_REQUEST_BYTES,
  MAX_SHARE_SESSION_PARTITIONS,
} from './limits.ts';

/** The memory that a node may use. */
export interface MemoryLimits {
  /** The limit for long-lived objects in the JavaScript heap. */
  readonly heapBytes: number;
  /** The node's part of the container's limit, or of the machine's memory. It includes heap and buffers. */
  readonly totalBytes: number;
}

const GIB = 1024 ** 3;
/** The limits of nodes that share a process, as in tests. They don't depend on the machine. */
const ASSUMED_LIMITS: MemoryLimits = { heapBytes: 4 * GIB, totalBytes: 16 * GIB };
/** The heap that a producer with five remembered batches takes in one partition, rounded up. */
const PRODUCER_BYTES = 1_024;
/** The heap that a partition in a fetch or share session takes, roughly. */
const SESSION_PARTITION_BYTES = 256;

/**
 * Divides the memory among the parts of a node that clients can fill. Together they get less than half of the heap, and
 * buffers a quarter of the total. The rest is for partitions, groups, connections and garbage.
 */
export function memoryBudgets({ heapBytes, totalBytes }: MemoryLimits = ASSUMED_LIMITS) {
  const usableHeapBytes = Math.min(heapBytes, totalBytes / 2);
  const sessionPartitions = Math.floor(usableHeapBytes / 16 / SESSION_PARTITION_BYTES);
  const bufferBytes = Math.floor(totalBytes / 16);
  return {
    producers: Math.floor(usableHeapBytes / 3 / PRODUCER_BYTES),
    fetchSessionPartitions: Math.min(sessionPartitions, MAX_FETCH_SESSION_PARTITIONS),
    shareSessionPartitions: Math.min(sessionPartitions, MAX_SHARE_SESSION_PARTITIONS),
    requestBytes: Math.min(bufferBytes, MAX_REQUEST_BYTES),
    fetchedBytes: Math.min(bufferBytes, MAX_FETCHED_BYTES),
    compactionBytes: bufferBytes,
    /** The most for each of the tail cache and the index cache. */
    cacheBytes: Math.floor(bufferBytes / 2),
  };
}
