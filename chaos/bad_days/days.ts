/* The bad days, and the behaviour that each requires beyond "no record is lost and no node exits". */
import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { end, start } from '../../harness/children.ts';
import { FOREVER_MS, flipMetadataBit, type Symptoms, YEAR_SECONDS } from '../../harness/sickness.ts';
import { deleteTopics } from '../../src/client/admin/topics.ts';
import type { ClusterClient } from '../../src/client/cluster_client.ts';
import { grouped } from '../../src/model/counted.ts';
import { produceOnceEach, reconnectWithTls } from './crowds.ts';
import type { Machines, SickNode } from './sick_cluster.ts';

const FAULT_MS = 40_000;
const STOP_TIMEOUT_MS = 30_000;
/** The topic of the clients that make trouble. */
const OTHER = 'other';

export interface Scene {
  readonly controller: SickNode;
  readonly victim: SickNode;
  /** The node whose health is read. */
  readonly witness: SickNode;
  readonly client: ClusterClient;
  /** The duration of the day at full load. */
  readonly busyMs: number;
  /** Creates a topic with a partition for each of these leaders, and replicas on all nodes. */
  create(topic: string, leaders: readonly SickNode[], configs?: Record<string, string>): Promise<void>;
  /** Writes to a topic as fast as possible. */
  flood(topic: string, ms: number): Promise<void>;
}

export interface Day extends Machines {
  readonly name: string;
  readonly title: string;
  /** `progress`: writes are quick again before the repair. `calm`: no leader, in-sync set or controller changes. */
  readonly requires: readonly ('alert' | 'red' | 'progress' | 'calm')[];
  readonly victimOnlyFollows?: boolean;
  /** Kafka acknowledges without fsync, so a slow one is not the same fault there. */
  readonly isAboutFsync?: boolean;
  /** Makes the fault. Afterwards all nodes are healed and started. @returns a remark for the table */
  happen(scene: Scene): Promise<string | undefined>;
}

function suffer(who: 'victim' | 'controller', symptoms: Symptoms, ms = FAULT_MS): Day['happen'] {
  return async scene => {
    scene[who].place.sickness.set(symptoms);
    return await sleep(ms, undefined);
  };
}

const FSYNC = { requires: ['alert', 'progress'], isAboutFsync: true } as const;
const HANGS = { fsyncMs: FOREVER_MS };

export const DAYS: readonly Day[] = [
  {
    name: 'majority',
    title: 'two nodes die, the controller among them',
    requires: ['alert', 'red'],
    async happen({ controller, victim }) {
      await Promise.all([controller.end('SIGKILL'), victim.end('SIGKILL')]);
      return await sleep(FAULT_MS, undefined);
    },
  },
  { name: 'leader-hangs', title: "a leader's fsync hangs", ...FSYNC, happen: suffer('victim', HANGS) },
  {
    name: 'controller-hangs',
    title: "the controller's fsync hangs",
    ...FSYNC,
    happen: suffer('controller', HANGS),
  },
  {
    name: 'follower-hangs',
    title: "a follower's fsync hangs",
    ...FSYNC,
    victimOnlyFollows: true,
    happen: suffer('victim', HANGS),
  },
  {
    name: 'very-slow',
    title: 'each fsync of one node takes 3 s',
    ...FSYNC,
    happen: suffer('victim', { fsyncMs: 3_000 }),
  },
  {
    name: 'slow',
    title: 'each fsync of one node takes 0.8 s',
    ...FSYNC,
    happen: suffer('victim', { fsyncMs: 800 }),
  },
  {
    name: 'frozen',
    title: 'the file system of one node is frozen',
    requires: ['alert', 'progress'],
    happen: suffer('victim', { isFrozen: true }),
  },
  {
    name: 'full',
    title: 'one topic fills all disks, and is deleted',
    requires: ['alert'],
    diskMb: 300,
    // The default thresholds are more than these disks hold.
    settings: ['alert.out.of.space.threshold=30000000', 'alert.out.of.space.soon.threshold=30000000'],
    async happen({ client, controller, create, flood, victim, witness }) {
      await create(OTHER, [controller, victim, witness]);
      await flood(OTHER, FAULT_MS);
      await deleteTopics(client, [OTHER]);
      return undefined;
    },
  },
  {
    name: 'clock',
    title: "one node's clock is a year ahead for 20 s",
    requires: ['alert', 'progress'],
    // Retention has to look while the clock is wrong.
    settings: ['log.retention.check.interval.ms=2000', 'log.initial.task.delay.ms=0'],
    happen: suffer('victim', { clockAheadSeconds: YEAR_SECONDS }, 20_000),
  },
  {
    name: 'bit',
    title: 'a bit flips in a metadata log while another voter is away',
    requires: ['progress'],
    async happen({ controller, victim }) {
      await victim.end('SIGTERM', STOP_TIMEOUT_MS);
      await controller.end('SIGKILL');
      flipMetadataBit(victim.dataFolder, 0.3);
      victim.launch();
      return await sleep(FAULT_MS, undefined);
    },
  },
  {
    name: 'tls',
    title: '2,000 TLS clients reconnect to the controller at once',
    requires: ['calm'],
    async happen({ controller }) {
      return await sleep(
        5_000,
        `${grouped(await reconnectWithTls(controller.place.tlsPort, 2_000))} handshakes done`,
      );
    },
  },
  {
    name: 'producers',
    title: '50,000 short-lived producers write to 10 partitions, heap of 256 MB',
    requires: ['alert', 'progress'],
    heapMb: 256,
    async happen({ client, create, victim }) {
      await create(OTHER, Array(10).fill(victim));
      return await sleep(
        20_000,
        `${grouped(await produceOnceEach(client, OTHER, 50_000))} producers accepted`,
      );
    },
  },
  {
    name: 'busy',
    title: 'full load beside busy neighbours',
    requires: ['calm'],
    settings: ['log.retention.check.interval.ms=5000', 'log.segment.delete.delay.ms=1000'],
    async happen({ busyMs, controller, create, flood, victim, witness }) {
      await create(OTHER, [controller, victim, witness], {
        'retention.bytes': '100000000',
        'segment.bytes': '50000000',
      });
      const spin = { file: process.execPath, args: ['-e', `while (performance.now() < ${busyMs});`] };
      const neighbours = Array.from({ length: availableParallelism() }, () => start(spin, 'ignore'));
      await flood(OTHER, busyMs);
      await Promise.all(neighbours.map(child => end(child, { patienceMs: 0 })));
      return undefined;
    },
  },
];
