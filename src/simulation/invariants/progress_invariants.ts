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

const TOPIC = 'progress';
const WRITE_EVERY_MS = 250;
/** The time after the start of a fault from which writes have their normal latency again. */
const RECOVERED_MS = { stalled: 5_000, slow: 15_000, link: 18_000 };
/** Below the time of one slow fsync or round trip. */
const NORMAL_MS = 700;
/** The evidence against a node may be complete just after its fault has ended. */
const AFTERMATH_MS = 4_000;
/** The default of Kafka's clients: the cluster has to move them on, not their timeouts. */
const REQUEST_TIMEOUT_MS = 30_000;

/**
 * The invariants of a cluster whose only fault is one sick machine.
 *
 * Progress: each partition acknowledges writes with normal latency again within a bound.
 * No false demotion: no other broker is demoted or fenced. None is after a short stall, or while all disks are slow.
 */
export class ProgressInvariants {
  readonly #world: World;
  readonly #machine: ClientMachine;
  #sick: { readonly node: WorldNode; readonly recoveredMs: number; curedMs: number } | undefined;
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
    const { brokers, nodes } = this.#world;
    const client = this.#machine.connect(TOPIC);
    const configs = { 'min.insync.replicas': '2' };
    const topic = { name: TOPIC, partitionCount: brokers.length, replicationFactor: 3, configs };
    const created = await createTopics(client, [topic]);
    client.close();
    if (failed(created)) throw new Error(created.message);
    for (const { services } of nodes) {
      services!.metadata.subscribe('check', { metadataChanged: (_, image) => this.#checkDemotions(image) });
    }
    for (const index of brokers.keys()) void this.#write(index);
  }

  sick(node: WorldNode, kind: keyof typeof RECOVERED_MS): void {
    // A link is judged by the leaders that wait for it, and only one link is demoted at a time.
    const { topics } = node.services!.metadata.image;
    const isJudged =
      topics.byName(TOPIC)!.partitions.some(({ leader }) => leader !== node.id) && this.#demoted.size === 0;
    const withinMs = kind !== 'link' || isJudged ? RECOVERED_MS[kind] : Infinity;
    this.#sick = { node, recoveredMs: this.#world.time.nowMs + withinMs, curedMs: Infinity };
  }

  cured(): void {
    for (const index of this.#sentMs.keys()) this.#checkProgress(index);
    if (this.#sick?.curedMs === Infinity) this.#sick.curedMs = this.#world.time.nowMs;
  }

  stop(): void {
    this.#isOver = true;
  }

  async #write(index: number): Promise<void> {
    const client = this.#machine.connect(`${TOPIC}-${index}`, undefined, REQUEST_TIMEOUT_MS);
    const producer = new Producer(client, { acks: -1, isIdempotent: true, lingerMs: 0 });
    const record = { topic: TOPIC, partition: asPartitionIndex(index), key: null, value: Buffer.from('.') };
    while (!this.#isOver) {
      this.#sentMs.set(index, this.#world.time.nowMs);
      const delivered = await producer.send(record);
      if (failed(delivered) && !this.#isOver)
        this.#world.fail(`Progress: a write failed: ${delivered.message}`);
      this.#checkProgress(index);
      this.#sentMs.delete(index);
      await wait(this.#machine.clock, WRITE_EVERY_MS);
    }
    await producer.close();
    client.close();
  }

  #checkProgress(index: number): void {
    const { nowMs } = this.#world.time;
    const waitedMs = Math.round(nowMs - this.#sentMs.get(index)!);
    if (this.#sick?.curedMs !== Infinity || nowMs <= this.#sick.recoveredMs || waitedMs <= NORMAL_MS) return;
    this.#world.fail(
      `Progress: a write to ${TOPIC}-${index} has waited ${waitedMs} ms, although only ${this.#sick.node.name} is sick`,
    );
  }

  #checkDemotions(image: MetadataImage): void {
    if (this.#isOver || image.lastOffset <= this.#checkedOffset) return;
    this.#checkedOffset = image.lastOffset;
    const world = this.#world;
    const demoted = new Set<number>(impairmentsIn(image).map(({ brokerId }) => brokerId));
    if (demoted.size > 1) world.fail(`Brokers ${[...demoted].join(' and ')} are demoted at the same time`);
    for (const { id, fenced } of image.cluster.brokers.values()) {
      if (id === this.#sick?.node.id && world.time.nowMs <= this.#sick.curedMs + AFTERMATH_MS) continue;
      if (fenced) world.fail(`False demotion: broker ${id} is fenced, but is not the sick one`);
      if (demoted.has(id) && !this.#demoted.has(id))
        world.fail(`False demotion: broker ${id} is not the sick one`);
    }
    this.#demoted = demoted;
  }
}
