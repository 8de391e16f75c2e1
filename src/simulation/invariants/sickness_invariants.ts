import { createTopics } from '../../client/admin/topics.ts';
import { Producer } from '../../client/producer/producer.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { impairmentsIn } from '../../metadata/impairments.ts';
import { failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import { ClientMachine } from '../workload/client_machine.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';

const TOPIC = 'latency';
const WRITE_EVERY_MS = 250;
/** Larger than a packet. */
const VALUE = Buffer.alloc(2_000);
/** The time after the start of each fault from which writes have their normal latency again. */
const NORMAL_AFTER_MS = {
  'hung disk': 5_000,
  'two hung disks': 5_000,
  'crawling disk': 15_000,
  'failed directory': 5_000,
  'few inodes': 5_000,
  'crawling link': 18_000,
  'closed port': 10_000,
  'large packets lost': 10_000,
  'names fail': 5_000,
  'short stall': Infinity,
  'all disks slow': Infinity,
};

export type Sickness = keyof typeof NORMAL_AFTER_MS;

export const SICKNESSES = Object.keys(NORMAL_AFTER_MS) as readonly Sickness[];

/** No broker is at fault, or not for long enough. */
const BLAMELESS: readonly Sickness[] = ['names fail', 'short stall', 'all disks slow'];
/** Below the time of one slow fsync or round trip. */
const NORMAL_MS = 700;
/** The evidence against a node may be complete just after its fault has ended. */
const AFTERMATH_MS = 4_000;
/** The default of Kafka's clients: the cluster has to move them on, not their timeouts. */
const REQUEST_TIMEOUT_MS = 30_000;

/**
 * The invariants of a cluster whose only fault is one sick machine, or two among five.
 *
 * Latency: each partition acknowledges writes with normal latency again within a bound.
 * No false demotion: no other broker is demoted or fenced. None is after a short stall, or while all disks are slow.
 */
export class SicknessInvariants {
  readonly #world: World;
  readonly #machine: ClientMachine;
  #restarted: WorldNode | undefined;
  #sick: { readonly ids: readonly number[]; readonly normalFromMs: number; curedMs: number } | undefined;
  /** The time at which each partition's unacknowledged record was sent. */
  readonly #sentMs = new Map<number, number>();
  #demoted: ReadonlySet<number> = new Set();
  #checkedOffset = -1n;
  #isOver = false;

  constructor(world: World) {
    this.#world = world;
    this.#machine = new ClientMachine(world, TOPIC);
  }

  async start(): Promise<void> {
    const { brokers } = this.#world;
    const client = this.#machine.connect(TOPIC);
    const configs = { 'min.insync.replicas': '2' };
    const topic = { name: TOPIC, partitionCount: brokers.length, replicationFactor: 3, configs };
    const created = await createTopics(client, [topic]);
    client.close();
    if (failed(created)) throw new Error(created.message);
    for (const node of this.#world.nodes) this.#watch(node);
    for (const index of brokers.keys()) void this.#write(index);
  }

  sick(node: WorldNode, sickness: Sickness): void {
    // A link is judged by the leaders that wait for it.
    const { partitions } = node.services!.metadata.image.topics.byName(TOPIC)!;
    const isJudged = partitions.some(({ leader }) => leader !== node.id) && this.#demoted.size === 0;
    const withinMs = sickness !== 'crawling link' || isJudged ? NORMAL_AFTER_MS[sickness] : Infinity;
    const earlier = this.#sick?.curedMs === Infinity ? this.#sick.ids : [];
    const ids = BLAMELESS.includes(sickness) ? [] : [...earlier, node.id];
    if (sickness === 'few inodes') this.#expectDemotion(node);
    this.#sick = { ids, normalFromMs: this.#world.time.nowMs + withinMs, curedMs: Infinity };
  }

  /** A broker has to make way before it runs out of inodes, although its writes still succeed. */
  #expectDemotion({ disk, id, name }: WorldNode): void {
    const world = this.#world;
    world.time.schedule(NORMAL_AFTER_MS['few inodes'], () => {
      // The trash may have given way.
      const hasFew = disk.usedInodes > 0.9 * disk.maxInodes;
      if (hasFew && world.isBroker(id) && !this.#demoted.has(id))
        world.fail(`${name} has few inodes left, but is not demoted`);
    });
  }

  #watch({ services }: WorldNode): void {
    services!.metadata.subscribe('check', { metadataChanged: (_, image) => this.#checkDemotions(image) });
  }

  /** A node that the operator restarts may be fenced until it serves again. */
  async restart(node: WorldNode, run: () => Promise<void>): Promise<void> {
    this.#restarted = node;
    await run();
    this.#watch(node);
    this.#restarted = undefined;
  }

  cured(): void {
    for (const index of this.#sentMs.keys()) this.#checkLatency(index);
    if (this.#sick?.curedMs === Infinity) this.#sick.curedMs = this.#world.time.nowMs;
  }

  stop(): void {
    this.#isOver = true;
  }

  async #write(index: number): Promise<void> {
    const client = this.#machine.connect(`${TOPIC}-${index}`, undefined, REQUEST_TIMEOUT_MS);
    const producer = new Producer(client, { acks: -1, isIdempotent: true, lingerMs: 0 });
    const record = { topic: TOPIC, partition: asPartitionIndex(index), key: null, value: VALUE };
    while (!this.#isOver) {
      this.#sentMs.set(index, this.#world.time.nowMs);
      const delivered = await producer.send(record);
      if (failed(delivered) && !this.#isOver)
        this.#world.fail(`Latency: a write failed: ${delivered.message}`);
      this.#checkLatency(index);
      this.#sentMs.delete(index);
      await wait(this.#machine.clock, WRITE_EVERY_MS);
    }
    await producer.close();
    client.close();
  }

  #checkLatency(index: number): void {
    const { nowMs } = this.#world.time;
    const waitedMs = Math.round(nowMs - this.#sentMs.get(index)!);
    if (this.#sick?.curedMs !== Infinity || nowMs <= this.#sick.normalFromMs || waitedMs <= NORMAL_MS) return;
    const { ids } = this.#sick;
    const { replicas } = this.#world.image!.topics.byName(TOPIC)!.partitions[index]!;
    // Too few healthy replicas are left.
    if (replicas.filter(id => ids.includes(id)).length > 1) return;
    this.#world.fail(
      `Latency: a write to ${TOPIC}-${index} has waited ${waitedMs} ms, although only nodes [${ids}] are sick`,
    );
  }

  #checkDemotions(image: MetadataImage): void {
    if (this.#isOver || image.lastOffset <= this.#checkedOffset) return;
    this.#checkedOffset = image.lastOffset;
    const world = this.#world;
    const demoted = new Set<number>(impairmentsIn(image).map(({ brokerId }) => brokerId));
    if (demoted.size > Math.max(1, this.#sick?.ids.length ?? 0))
      world.fail(`Brokers ${[...demoted].join(' and ')} are demoted at the same time`);
    for (const { id, fenced } of image.cluster.brokers.values()) {
      if (id === this.#restarted?.id) continue;
      if (this.#sick?.ids.includes(id) === true && world.time.nowMs <= this.#sick.curedMs + AFTERMATH_MS)
        continue;
      if (fenced) world.fail(`False demotion: broker ${id} is fenced, but is not the sick one`);
      if (demoted.has(id) && !this.#demoted.has(id))
        world.fail(`False demotion: broker ${id} is not the sick one`);
    }
    this.#demoted = demoted;
  }
}
