import { BACKUP_SCENARIO } from '../backup/backup_scenario.ts';
import { DISASTER_PROFILES } from '../disaster/profiles.ts';
import { MIRROR_PROFILES } from '../mirror/profiles.ts';
import { RESTORE_PROFILE } from '../restore/restore_scenario.ts';
import { FULL_DISKS } from '../scenarios/full_disks.ts';
import type { Scenario } from '../scenarios/scenario.ts';
import { WRONG_CLOCKS } from '../scenarios/wrong_clocks.ts';
import { FORKS } from '../tier/forks.ts';
import { TIER } from '../tier/tier_scenario.ts';

/** The faults. A profile says how probable each is. */
const FAULT_KINDS = [
  /** SIGKILL, and a restart after a while. */
  'kill',
  /** A machine loses its power, with all of its nodes: unsynced data is lost in part. */
  'power cut',
  /** All machines lose power at once. */
  'blackout',
  /** SIGSTOP, and SIGCONT after a while. */
  'pause',
  /** SIGTERM and a restart, sometimes with other settings. */
  'restart',
  /** The hosts are split into two groups. */
  'partition',
  /** One host no longer hears others, or is no longer heard. */
  'one-way partition',
  /** Links lose packets, so that connections stall and break. */
  'loss',
  /** Links have a high and uneven latency. */
  'slow links',
  /** All connections of a host are reset. */
  'resets',
  /** Some connections of a host deliver nothing for a while, and then everything. The others work. */
  'stalled connections',
  /** A few connections of a host deliver late, too briefly for any timeout. The others overtake them. */
  'late packets',
  /** The brokers that are not controllers are cut off from all controllers. Both sides keep running. */
  'controllers cut off',
  /** The wall clock jumps. */
  'clock jump',
  /** Reads and syncs are slow. */
  'slow disk',
  /** The disk is full. */
  'full disk',
  /** Reads and writes fail. */
  'disk errors',
  /** Syncs fail. */
  'failed syncs',
  /** A machine loses its disk, and comes back with an empty one. */
  'empty disk',
  /** A broker loses its disk, and the other brokers shut down before it is fenced. */
  'last disk',
  /** The disk of a broker that is not a controller is restored to an earlier state. */
  'old disk',
  /** Bits of stored records flip on one disk. */
  'bit flips',
  'metadata flips',
  /** The offset or leader epoch of a recent batch flips, and the process dies before anything reads it. */
  'header flips',
] as const;

export type FaultKind = (typeof FAULT_KINDS)[number];

type FaultWeights = Partial<Record<FaultKind, number>>;

export interface Profile {
  /** Sizes of clusters, of which the seed draws one: combined nodes, controllers alone, brokers alone. */
  readonly shapes: readonly (readonly [combined: number, controllers: number, brokers: number])[];
  /** The number of machines that the nodes of a cluster share; undefined if each has its own. */
  readonly machines?: number;
  /** How often each fault happens, relative to the others. The seed draws one of these. */
  readonly weights: readonly FaultWeights[];
  /** The average time between two faults. The seed draws one of these. */
  readonly faultEveryMs: readonly number[];
  /** Duration of the faults, in simulated time. */
  readonly chaosMs: number;
  /** The average time between two records of one lane of a writer. */
  readonly writeEveryMs: number;
  readonly adminEveryMs: number;
  readonly scenario?: Scenario;
  /** The number of fsyncs that a disk runs at a time. Without it, four logs sync at a time. */
  readonly parallelSyncs?: number;
  /** Whether there is a topic whose records are deleted, up to any offset, while producers write to it. */
  readonly deletesRecords?: boolean;
  /** Whether one long outage hits the healthy cluster, and minutes of calm follow its repair. */
  readonly hasOutage?: boolean;
  /** Whether records span several pages of the disk. */
  readonly hasLargeRecords?: boolean;
  /** Whether a client asks leaders with other leader epochs than theirs. */
  readonly probesEpochs?: boolean;
  /** Whether short-lived producers exceed a small budget of the brokers. */
  readonly hasPassingProducers?: boolean;
  /** Whether there are producers with transactions. */
  readonly hasTransactions?: boolean;
  /** Whether there are topics with compaction and retention, whose keys are set and deleted in transactions. */
  readonly hasTables?: boolean;
  /** Whether one disk is lost, whatever the state of the cluster. All topics have `min.insync.replicas=2` then. */
  readonly losesDiskAnytime?: boolean;
  /** Whether there are groups whose members come and go. */
  readonly hasGroups?: boolean;
  /** Whether there is a share group whose members come and go. */
  readonly hasShares?: boolean;
  /** Whether there is an application of Kafka Streams whose threads come and go. */
  readonly hasStreams?: boolean;
  /** Whether operators delete topics and records, and restore them. */
  readonly undoes?: boolean;
  /** Whether a second cluster mirrors the first. Such runs have their own clients and checks (`mirror/`). */
  readonly hasStandby?: boolean;
  /** Whether the majority of the controllers is lost after the faults (`disaster/`). */
  readonly disaster?: 'clean' | 'anytime';
  /** Whether disks and links hang or crawl. If that is the only fault, the progress invariants apply. */
  readonly sickness?: 'alone' | 'with other faults';
}

/** The faults of most clusters. */
const ALL: FaultWeights = {
  kill: 4,
  'power cut': 4,
  blackout: 0.5,
  pause: 4,
  restart: 3,
  partition: 4,
  'one-way partition': 3,
  loss: 3,
  'slow links': 3,
  resets: 2,
  'stalled connections': 2,
  'controllers cut off': 1,
  'clock jump': 2,
  'slow disk': 2,
  'full disk': 1,
  'disk errors': 1,
  'failed syncs': 1,
  'empty disk': 1,
};

const ALL_WITH_FLIPS: FaultWeights = { ...ALL, 'bit flips': 8 };

const BASE = {
  chaosMs: 120_000,
  faultEveryMs: [1_500, 4_000, 10_000],
  writeEveryMs: 2_000,
  adminEveryMs: 5_000,
} as const;

const CLUSTERS = [
  [3, 0, 0],
  [3, 0, 0],
  [5, 0, 0],
  [3, 0, 2],
  [0, 3, 3],
  [0, 3, 4],
  [7, 0, 0],
] as const;

/** Whether a profile has clusters of every shape, so that a run can choose another one. */
export function isOfAnyShape({ shapes }: Profile): boolean {
  return shapes === CLUSTERS;
}

export const PROFILES: Readonly<Record<string, Profile>> = {
  /** All faults, in clusters of every shape. Every second cluster has flipped bits. */
  mixed: { ...BASE, shapes: CLUSTERS, weights: [ALL, ALL, ALL_WITH_FLIPS, ALL_WITH_FLIPS] },
  /** Frequent writes on nodes that sync many logs at a time, with all faults. */
  parallel: {
    ...BASE,
    shapes: CLUSTERS,
    weights: [ALL],
    chaosMs: 40_000,
    writeEveryMs: 500,
    parallelSyncs: 10,
  },
  /** No faults. */
  calm: { ...BASE, shapes: CLUSTERS, weights: [{}] },
  /** One fault that stops all writes, which health must show. */
  outages: {
    ...BASE,
    shapes: [
      [3, 0, 0],
      [3, 0, 1],
      [0, 3, 3],
    ],
    weights: [{}],
    chaosMs: 20_000,
    hasOutage: true,
  },
  /** Faults of machines and processes only. */
  crashes: {
    ...BASE,
    shapes: CLUSTERS,
    weights: [{ kill: 3, 'power cut': 3, blackout: 1, pause: 2, restart: 2, 'empty disk': 1 }],
  },
  /** One machine at a time has a disk or link that hangs or crawls. The others have to take over in time. */
  sick: {
    ...BASE,
    shapes: [
      [3, 0, 0],
      [3, 0, 0],
      [0, 3, 3],
    ],
    weights: [{}],
    sickness: 'alone',
  },
  /** Sick machines among crashes and network faults, with transactions. */
  ailing: {
    ...BASE,
    shapes: CLUSTERS,
    faultEveryMs: [4_000, 10_000],
    weights: [
      { kill: 2, 'power cut': 4, blackout: 1, pause: 2, partition: 2, 'one-way partition': 2, resets: 1 },
    ],
    sickness: 'with other faults',
    hasTransactions: true,
  },
  /** Faults of the network only. */
  network: {
    ...BASE,
    shapes: CLUSTERS,
    weights: [
      {
        partition: 3,
        'one-way partition': 3,
        'controllers cut off': 1,
        loss: 2,
        'slow links': 2,
        resets: 2,
        'stalled connections': 2,
        pause: 1,
      },
    ],
  },
  /** Faults of disks only. */
  disks: {
    ...BASE,
    shapes: CLUSTERS,
    weights: [
      {
        'slow disk': 2,
        'full disk': 2,
        'disk errors': 2,
        'failed syncs': 2,
        'power cut': 1,
        'empty disk': 1,
      },
    ],
  },
  /** Voters lose their leader again and again, in a network in which candidates compete. */
  elections: {
    ...BASE,
    shapes: [
      [3, 0, 0],
      [5, 0, 0],
    ],
    faultEveryMs: [1_500],
    weights: [
      { 'slow links': 4, kill: 2, restart: 2, pause: 2, partition: 3, 'one-way partition': 2, loss: 1 },
    ],
  },
  /** Three machines with two brokers each, which lose their power together. */
  machines: {
    ...BASE,
    shapes: [[3, 0, 3]],
    machines: 3,
    faultEveryMs: [1_500, 4_000],
    weights: [{ 'power cut': 5, kill: 2, restart: 2, pause: 1, blackout: 0.5, resets: 1 }],
    writeEveryMs: 500,
  },
  /** Replicas join the ISR, and are gone again before the controller learns of it. */
  rejoins: {
    ...BASE,
    shapes: [[3, 0, 0]],
    faultEveryMs: [1_500],
    weights: [{ 'stalled connections': 5, kill: 4, 'power cut': 2, restart: 2 }],
  },
  /** Replicas move again and again, between nodes that restart again and again. */
  moves: {
    ...BASE,
    shapes: [[3, 0, 0]],
    faultEveryMs: [1_500],
    weights: [{ restart: 6, kill: 1, pause: 1 }],
    adminEveryMs: 400,
    probesEpochs: true,
  },
  /** Logs that start at any offset, on replicas that move, lose their disks, and crash. */
  trims: {
    ...BASE,
    shapes: [[3, 0, 0]],
    faultEveryMs: [1_500],
    weights: [{ kill: 3, 'power cut': 3, 'empty disk': 2, restart: 1, pause: 1, resets: 1 }],
    writeEveryMs: 300,
    adminEveryMs: 300,
    deletesRecords: true,
  },
  /** Compaction and retention, while replicas are away, move and lose their disks. */
  tables: {
    ...BASE,
    shapes: [
      [3, 0, 0],
      [3, 0, 0],
      [3, 0, 1],
    ],
    chaosMs: 60_000,
    faultEveryMs: [4_000],
    weights: [ALL, { kill: 4, 'power cut': 3, pause: 2, partition: 1, 'empty disk': 2, 'slow disk': 1 }],
    adminEveryMs: 1_000,
    hasTables: true,
  },
  /** One disk is lost for good at any moment, also while other replicas are down or behind. */
  anytime: {
    ...BASE,
    shapes: [
      [3, 0, 0],
      [3, 0, 0],
      [0, 3, 3],
    ],
    chaosMs: 40_000,
    faultEveryMs: [1_500],
    weights: [{ kill: 3, 'power cut': 2, pause: 2, restart: 2, partition: 3, 'empty disk': 2 }],
    writeEveryMs: 500,
    losesDiskAnytime: true,
  },
  /** A lost disk has the last in-sync replica of the topic with `min.insync.replicas=1`. */
  stranded: {
    ...BASE,
    shapes: [[0, 1, 3]],
    chaosMs: 20_000,
    faultEveryMs: [1_500],
    weights: [{ 'last disk': 1 }],
  },
  /** Power failures while slow disks have much to write. */
  torn: {
    ...BASE,
    shapes: [[3, 0, 0]],
    faultEveryMs: [1_500],
    weights: [{ 'slow disk': 5, 'power cut': 4 }],
    writeEveryMs: 150,
  },
  /** Large records, which are under way when leaders fail or are replaced. */
  large: {
    ...BASE,
    shapes: [[3, 0, 0]],
    chaosMs: 60_000,
    faultEveryMs: [1_500, 4_000],
    weights: [ALL],
    writeEveryMs: 150,
    adminEveryMs: 1_000,
    hasLargeRecords: true,
  },
  /** Brokers that lose contact with all controllers at once. */
  separate: {
    ...BASE,
    shapes: [
      [0, 3, 3],
      [0, 3, 4],
    ],
    faultEveryMs: [1_500, 4_000],
    weights: [
      { 'controllers cut off': 3, blackout: 2, kill: 3, 'power cut': 2, pause: 2, restart: 2, partition: 2 },
    ],
  },
  /** Brokers whose disks are restored to earlier states, and brokers that lead alone for a while. */
  restored: {
    ...BASE,
    shapes: [
      [0, 3, 3],
      [0, 1, 3],
      [3, 0, 2],
    ],
    faultEveryMs: [1_500, 4_000],
    weights: [{ 'old disk': 5, kill: 3, 'power cut': 2, blackout: 1, restart: 2 }],
  },
  /** Flipped bits, with faults that must not prevent their repair. */
  flips: {
    ...BASE,
    shapes: CLUSTERS,
    weights: [{ 'bit flips': 6, pause: 1, restart: 1, partition: 1, 'slow disk': 1, resets: 1 }],
  },
  /** Flipped bits in partitions, the metadata log and its snapshots, which starts find. */
  damage: {
    ...BASE,
    shapes: CLUSTERS,
    chaosMs: 60_000,
    faultEveryMs: [700, 1_500],
    weights: [{ 'bit flips': 16, 'metadata flips': 5, kill: 1, 'power cut': 1, partition: 1, blackout: 0.3 }],
    hasTransactions: true,
  },
  /** Flipped bits that no checksum covers, which a recovery has to find. */
  headers: {
    ...BASE,
    shapes: CLUSTERS,
    chaosMs: 60_000,
    faultEveryMs: [1_500],
    weights: [{ 'header flips': 8, kill: 1 }],
  },
  /** Transactions of producers and groups, with all faults. */
  transactions: {
    ...BASE,
    shapes: CLUSTERS,
    weights: [ALL],
    writeEveryMs: 800,
    hasTransactions: true,
  },
  /** Transactions whose requests overtake each other between the brokers. */
  overtaking: {
    ...BASE,
    shapes: [[3, 0, 0]],
    chaosMs: 60_000,
    faultEveryMs: [100],
    weights: [{ 'late packets': 1 }],
    writeEveryMs: 300,
    hasTransactions: true,
  },
  /** More short-lived producers than brokers can remember, while leaders change. */
  producers: {
    ...BASE,
    shapes: [[3, 0, 0]],
    chaosMs: 60_000,
    faultEveryMs: [4_000, 10_000],
    weights: [{ kill: 3, 'power cut': 2, restart: 2, pause: 2, resets: 2, partition: 1 }],
    hasPassingProducers: true,
  },
  /** Groups whose members come and go, with all faults. */
  groups: {
    ...BASE,
    shapes: [[3, 0, 0]],
    faultEveryMs: [4_000, 10_000],
    weights: [ALL],
    hasGroups: true,
  },
  /** A share group whose members come and go, with all faults. */
  shares: {
    ...BASE,
    shapes: [[3, 0, 0]],
    faultEveryMs: [4_000, 10_000],
    weights: [ALL],
    hasShares: true,
  },
  /** An application of Kafka Streams whose threads come and go, with all faults. */
  streams: {
    ...BASE,
    shapes: [[3, 0, 0]],
    faultEveryMs: [4_000, 10_000],
    weights: [ALL],
    hasStreams: true,
  },
  ...DISASTER_PROFILES,
  /** Backups are restored at random moments, while the target has faults. */
  restore: RESTORE_PROFILE,
  ...MIRROR_PROFILES,
  /** One clock at a time is wrong by a year, and nothing may expire. */
  clocks: {
    ...BASE,
    shapes: [
      [3, 0, 0],
      [3, 0, 0],
      [1, 0, 0],
      [0, 3, 3],
    ],
    chaosMs: 60_000,
    faultEveryMs: [10_000],
    weights: [{}, { kill: 1, pause: 1, restart: 1, partition: 2 }],
    scenario: WRONG_CLOCKS,
  },
  /** Restore points of transactions and compacted topics, with faults of the cluster and of the object store. */
  backup: {
    ...BASE,
    shapes: [
      [3, 0, 0],
      [3, 0, 0],
      [0, 1, 4],
    ],
    chaosMs: 40_000,
    faultEveryMs: [4_000, 10_000],
    weights: [
      ALL,
      {
        kill: 2,
        restart: 2,
        pause: 3,
        partition: 1,
        'slow links': 2,
        'stalled connections': 2,
        'late packets': 4,
      },
    ],
    scenario: BACKUP_SCENARIO,
  },
  /** Tiered topics with transactions and a share group, on a store that fails in every way. */
  tier: {
    ...BASE,
    shapes: [
      [3, 0, 0],
      [3, 0, 0],
      [0, 1, 3],
      [3, 0, 1],
    ],
    chaosMs: 60_000,
    faultEveryMs: [1_500, 4_000],
    writeEveryMs: 800,
    weights: [ALL, { kill: 3, 'power cut': 3, pause: 3, partition: 3, 'empty disk': 2 }, ALL_WITH_FLIPS],
    hasTransactions: true,
    hasShares: true,
    scenario: TIER,
  },
  /** Tiered topics, with unclean elections that lose records which the store has. */
  forks: {
    ...BASE,
    shapes: [[0, 1, 3]],
    chaosMs: 60_000,
    faultEveryMs: [10_000],
    weights: [{}, { 'power cut': 3, pause: 1, partition: 1 }],
    scenario: FORKS,
  },
  /** One topic fills the disks, and no node may exit. */
  space: {
    ...BASE,
    shapes: [
      [3, 0, 0],
      [3, 0, 0],
      [1, 0, 0],
    ],
    chaosMs: 50_000,
    weights: [{}],
    scenario: FULL_DISKS,
  },
  /** Topics and records are deleted and restored, while replicas are behind, away or without their trash. */
  undo: {
    ...BASE,
    shapes: [
      [3, 0, 0],
      [3, 0, 0],
      [0, 1, 3],
    ],
    chaosMs: 60_000,
    faultEveryMs: [1_500, 4_000],
    weights: [
      {
        kill: 4,
        'power cut': 4,
        blackout: 0.5,
        pause: 2,
        restart: 2,
        partition: 2,
        resets: 1,
        'slow disk': 2,
        'empty disk': 1,
      },
    ],
    undoes: true,
  },
  /** One node, which must keep everything that it acknowledged. */
  single: {
    ...BASE,
    shapes: [[1, 0, 0]],
    weights: [
      {
        kill: 3,
        'power cut': 4,
        pause: 1,
        restart: 2,
        loss: 1,
        'slow links': 1,
        resets: 1,
        'clock jump': 1,
        'slow disk': 1,
        'full disk': 1,
        'disk errors': 1,
        'failed syncs': 1,
      },
    ],
  },
};
