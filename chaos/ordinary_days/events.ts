/* The events of an ordinary day. Each ends with all brokers running. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Event } from './plan.ts';
import type { Service } from './service.ts';
import type { Stage } from './stage.ts';

const BUSY_PARTITIONS = 3;
const QUIET_PARTITIONS = 12;
/** Longer than the sessions of most consumers, and than the habit `short-delivery`. */
const OUTAGE_MS = 55_000;
/** Longer than the times of {@link QUIET_WEEK_SETTINGS}. */
const QUIET_WEEK_MS = 70_000;
const DEPLOY_MS = 3_000;

export const QUIET_WEEK_SETTINGS = [
  'offsets.retention.minutes=1',
  'offsets.retention.check.interval.ms=1000',
  'connections.max.idle.ms=65000',
  'producer.id.expiration.check.interval.ms=1000',
];

export interface Scene {
  readonly stage: Stage;
  readonly services: readonly Service[];
  /** Takes the cluster of a test back to its empty topics. */
  readonly restore?: (() => Promise<void>) | undefined;
}

const topicsOf = ({ services }: Scene) => services.flatMap(service => service.topics);
const withOffsets = (scene: Scene) => [...topicsOf(scene), '__consumer_offsets'];
const brokerOf = ({ stage: { nodes } }: Scene, choice: number) =>
  nodes.brokers[choice % nodes.brokers.length]!;

/** The broker that runs during an outage, if any does. */
const survivorOf = ({ stage: { nodes } }: Scene, choice: number) =>
  nodes.brokers.length === 1 ? undefined : nodes.brokers[choice];

export const untilWhole = (scene: Scene): Promise<void> => scene.stage.untilInSync(withOffsets(scene));

export async function createTopics(scene: Scene): Promise<void> {
  for (const { busyTopic, quietTopic } of scene.services) {
    await scene.stage.command(`topic create ${busyTopic} -p ${BUSY_PARTITIONS}`);
    await scene.stage.command(`topic create ${quietTopic} -p ${QUIET_PARTITIONS}`);
  }
  await scene.stage.untilInSync(topicsOf(scene));
}

const restart = (scene: Scene, choice: number, how: 'stop' | 'kill' = 'stop'): Promise<void> =>
  scene.stage.restart([brokerOf(scene, choice)], how);

async function rollingRestart(scene: Scene, choice: number): Promise<void> {
  for (const { id } of scene.stage.nodes.brokers) {
    await restart(scene, choice + id);
    await untilWhole(scene);
  }
}

/** Gives each partition and each group another leader. */
async function elect(scene: Scene): Promise<void> {
  const { stage } = scene;
  const partitions = await stage.partitions(withOffsets(scene));
  await stage.reassign(partitions, ({ replicas, leader }) => [
    ...replicas.filter(id => id !== leader),
    leader,
  ]);
  await stage.command('cluster elect --execute');
}

/** The producers go on meanwhile. */
async function withoutConsumers({ services }: Scene, work: () => Promise<unknown>): Promise<void> {
  await Promise.all(services.map(({ readers }) => readers.stop()));
  await work();
  for (const { readers } of services) readers.start();
}

async function deploy(scene: Scene, choice: number): Promise<void> {
  if (choice % 2 === 0) return await withoutConsumers(scene, () => sleep(DEPLOY_MS));
  const oneByOne = async ({ readers }: Service) => {
    for (const program of readers.programs) {
      await readers.stop([program]);
      readers.start([program]);
      await sleep(DEPLOY_MS);
    }
  };
  await Promise.all(scene.services.map(oneByOne));
}

export const EVENTS: Readonly<Record<Event, (scene: Scene, choice: number) => Promise<void>>> = {
  async start({ services }) {
    for (const { sender, readers } of services) {
      sender.program.start();
      readers.start();
    }
  },
  restart,
  kill: (scene, choice) => restart(scene, choice, 'kill'),
  'rolling-restart': rollingRestart,
  deploy,

  /** One to three elections in a row. After the third, the first leaders are back. */
  async election(scene, choice) {
    for (let count = 0; count <= choice % 3; count++) await elect(scene);
  },

  /** Each partition loses the replica of its leader, and gets it again. */
  async reassignment(scene) {
    const partitions = await scene.stage.partitions(withOffsets(scene));
    await scene.stage.reassign(partitions, ({ replicas, leader }) => replicas.filter(id => id !== leader));
    await scene.stage.reassign(partitions, ({ replicas }) => replicas);
  },

  /** The topics are deleted and created again. A running consumer would keep its old position, with any broker. */
  'new-topic': scene =>
    withoutConsumers(scene, async () => {
      for (const service of scene.services) await service.noteLeaders();
      await scene.stage.command(`topic delete ${topicsOf(scene).join(' ')} --execute`);
      for (const service of scene.services) service.forget();
      await createTopics(scene);
    }),

  /** A deploy follows, since consumers look for new partitions only every five minutes. */
  async 'more-partitions'(scene) {
    for (const { busyTopic } of scene.services)
      await scene.stage.command(`topic add-partitions ${busyTopic} -n 2`);
    await deploy(scene, 0);
  },

  /** Producers, idle connections and perhaps records expire. The week ends with maintenance, before anything is sent. */
  async 'quiet-week'(scene, choice) {
    const { stage, services } = scene;
    await stage.command(`config set broker producer.id.expiration.ms=${QUIET_WEEK_MS / 2}`);
    await sleep(QUIET_WEEK_MS);
    await stage.command('config unset broker producer.id.expiration.ms');
    for (const service of choice < 3 ? services : []) {
      await stage.command(`topic trim ${service.quietTopic} --before end --execute`);
      service.forget([service.quietTopic]);
    }
    await (choice % 3 === 0 ? deploy(scene, 0) : rollingRestart(scene, choice));
  },

  /** All brokers are down, or all but one. */
  async outage(scene, choice) {
    const down = scene.stage.nodes.brokers.filter(broker => broker !== survivorOf(scene, choice));
    await scene.stage.restart(down, 'kill', OUTAGE_MS);
  },

  /** A broker is down, and the topics need all three replicas. */
  async 'too-few-replicas'(scene, choice) {
    const require = async (count: number) => {
      for (const topic of topicsOf(scene))
        await scene.stage.command(`config set topic/${topic} min.insync.replicas=${count}`);
    };
    await require(3);
    await scene.stage.restart([brokerOf(scene, choice)], 'stop', OUTAGE_MS);
    await untilWhole(scene);
    await require(2);
  },

  /** `cluster.restore()` between two tests, which share their producer. */
  restore: scene =>
    withoutConsumers(scene, async () => {
      await scene.restore!();
      for (const service of scene.services) service.forget();
    }),
};
