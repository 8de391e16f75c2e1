/** The faults, and how often each usually happens, relative to the others. */
export const USUAL_WEIGHTS = {
  /** SIGKILL, and a restart after a while. */
  kill: 4,
  /** SIGKILL while a node deletes, truncates or replaces a segment. */
  ambush: 2,
  /** A machine loses its power, with all of its nodes: unsynced data is lost in part. */
  'power cut': 4,
  /** All machines lose power at once. */
  blackout: 0.5,
  /** SIGSTOP, and SIGCONT after a while. */
  pause: 4,
  /** SIGTERM and a restart, sometimes with other settings. */
  restart: 3,
  /** The wall clock jumps. */
  'clock jump': 2,

  /** The hosts are split into two groups. */
  partition: 4,
  /** One host no longer hears others, or is no longer heard. */
  'one-way partition': 3,
  /** The brokers that are not controllers are cut off from all controllers. Both sides keep running. */
  'controllers cut off': 1,
  /** Links lose packets, so that connections stall and break. */
  loss: 3,
  /** Links have a high and uneven latency. */
  'slow links': 3,
  /** The links of a node are so slow that it only just keeps its session. */
  'crawling link': 1,
  /** Other nodes can't reach the port of a broker. Its own connections work. */
  'closed port': 1,
  /** The large packets of a node don't reach other nodes. Its small ones do. */
  'large packets lost': 1,
  /** Nodes get no answers from the name server. */
  'names fail': 1,
  /** All connections of a host are reset. */
  resets: 2,
  /** Some connections of a host deliver nothing for a while, and then everything. The others work. */
  'stalled connections': 2,
  /** A few connections of a host deliver late, too briefly for any timeout. The others overtake them. */
  'late packets': 1,

  /** Reads and syncs are slow. */
  'slow disk': 2,
  /** Each sync takes about a second or more. */
  'crawling disk': 1,
  /** No sync ends. */
  'hung disk': 1,
  /** Reads and writes fail. */
  'disk errors': 1,
  /** Syncs fail. */
  'failed syncs': 1,
  /** The second disk of a broker fails. The operator repairs it and restarts the broker. */
  'failed directory': 2,
  /** The disk is full. */
  'full disk': 1,
  /** Another program takes every page of the disk that is or becomes free, also the node's reserve. */
  'starved disk': 0.5,
  /** The file system has next to no inodes left. */
  'no inodes': 0.5,

  /** A machine loses its disk, and comes back with an empty one. */
  'empty disk': 1,
  /** A broker loses its disk, and the other brokers shut down before it is fenced. */
  'last disk': 0.5,
  /** The disk of a broker that is not a controller becomes stale: it goes back to an earlier state. */
  'old disk': 1,
  /** Bits of stored records flip on one disk. */
  'bit flips': 8,
  'metadata flips': 1,
  /** The offset or leader epoch of a recent batch flips, and the process dies before anything reads it. */
  'header flips': 1,
  /** One machine or all lose power at a chosen step of a journal: an append, a trim or a replay. */
  'aimed power cut': 4,
} as const;

export type FaultKind = keyof typeof USUAL_WEIGHTS;
export type FaultWeights = Partial<Record<FaultKind, number>>;

export const FAULT_KINDS = Object.keys(USUAL_WEIGHTS) as readonly FaultKind[];
/** The faults that take stored data away. */
export const LOSSES: readonly FaultKind[] = ['empty disk', 'last disk', 'old disk'];
export const FLIPS: readonly FaultKind[] = ['bit flips', 'metadata flips', 'header flips'];

/** The faults of a run. */
export interface FaultPlan {
  readonly weights: FaultWeights;
  /** The average time between two faults. */
  readonly everyMs: number;
  /** Multiplies the time for which faults last. */
  readonly stretch: number;
}
