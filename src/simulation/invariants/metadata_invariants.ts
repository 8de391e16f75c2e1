import type { MetadataDelta, PartitionChange } from '../../metadata/image/metadata_delta.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { NO_NODE, type NodeId } from '../../model/ids.ts';
import { countMachines, machineOfId } from '../../model/machines.ts';
import { isOptional } from '../../model/move_reason.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import type { BrokerProcess } from '../broker_process.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';
import { isCached } from './write_caching.ts';

const MIN_ISR = 'min.insync.replicas';

/**
 * The invariants of the metadata, including those of KIP-966, checked at every change: a leader is in sync and not
 * fenced, no replica is both in sync and eligible, and epochs only rise.
 */
export class MetadataInvariants {
  readonly #mayHaveNobody: (topic: string, index: number, image: MetadataImage) => boolean;
  readonly #fail: (text: string) => void;
  readonly #note: (what: string, fields: Readonly<Record<string, unknown>>) => void;
  /** The offset of the newest metadata that any node has. */
  #lastOffset = -1n;
  /** `min.insync.replicas` where the metadata has none. */
  readonly #defaultMinIsr: number;

  constructor(world: World, { defaultMinIsr }: { readonly defaultMinIsr: number }) {
    this.#mayHaveNobody = (topic, index, image) =>
      isCached(topic, image)
        ? world.coverage.exempts('write caching')
        : world.nodes.some(({ givenUp }) => givenUp.has(`${topic}-${index}`)) &&
          world.coverage.exempts('accepted loss');
    this.#fail = text => world.fail(text);
    this.#note = (what, fields) => world.trace.note('metadata', what, fields);
    this.#defaultMinIsr = defaultMinIsr;
  }

  opened(node: WorldNode, process: BrokerProcess): void {
    process.services!.metadata.subscribe('check', {
      metadataChanged: (delta, image) => this.#changed(node, delta, image),
    });
  }

  #changed(node: WorldNode, delta: MetadataDelta, image: MetadataImage): void {
    const isNews = image.lastOffset > this.#lastOffset;
    if (isNews) {
      this.#lastOffset = image.lastOffset;
      this.#noteChanges(delta, image);
      this.#checkMachines(delta, image);
      this.#checkMoves(delta, image);
    }
    for (const change of delta.partitions()) {
      const problem = this.#problem(change, image);
      if (problem === undefined) continue;
      this.#fail(
        `metadata ${image.lastOffset} at ${node.name}: ${change.topicName}-${change.index} ${problem}: ` +
          JSON.stringify(change.after),
      );
    }
    for (const [id, { before, after }] of delta.brokers) {
      if (before !== undefined && after !== undefined && after.epoch < before.epoch) {
        this.#fail(`the epoch of broker ${id} goes back from ${before.epoch} to ${after.epoch}`);
      }
    }
  }

  /** Notes a change in the transcript when the first node gets it. */
  #noteChanges(delta: MetadataDelta, image: MetadataImage): void {
    for (const { topicName, index, after } of delta.partitions()) {
      if (after === undefined) continue;
      const { leader, leaderEpoch, replicas, isr, elr, partitionEpoch } = after;
      const fields = { leader, leaderEpoch, partitionEpoch, replicas, isr, elr, offset: image.lastOffset };
      this.#note(`${topicName}-${index}`, fields);
    }
    for (const [id, { after }] of delta.brokers) {
      if (after === undefined) this.#note(`broker ${id} is gone`, {});
      else this.#note(`broker ${id}`, { epoch: after.epoch, fenced: after.fenced, offset: image.lastOffset });
    }
  }

  /** The controller has placed new partitions: no two replicas share a machine while another one is free. */
  #checkMachines(delta: MetadataDelta, image: MetadataImage): void {
    // Brokers that changed at the same time may not have been there for the placement.
    if (delta.brokers.size > 0) return;
    const { brokers } = image.cluster;
    const all = countMachines(
      [...brokers.values()].filter(({ inControlledShutdown }) => !inControlledShutdown),
    );
    for (const { after, before, index, topicName } of delta.partitions()) {
      if (before !== undefined || after === undefined || after.partitionEpoch > 0) continue;
      const used = new Set(after.replicas.map(id => machineOfId(id, brokers))).size;
      if (used >= Math.min(after.replicas.length, all)) continue;
      this.#fail(`new replicas of ${topicName}-${index} share a machine: ${after.replicas.join(', ')}`);
    }
  }

  /** No move that the controller could do without leaves a partition on fewer machines or racks. */
  #checkMoves(delta: MetadataDelta, { cluster: { brokers } }: MetadataImage): void {
    const places = {
      machines: (id: NodeId) => machineOfId(id, brokers),
      racks: (id: NodeId) => brokers.get(id)?.rack ?? machineOfId(id, brokers),
    };
    for (const { after, before, index, topicName } of delta.partitions()) {
      if (before?.isReassigning !== false || !after?.isReassigning || !isOptional(after.moveReason)) continue;
      for (const [kind, placeOf] of Object.entries(places)) {
        const count = (replicas: readonly NodeId[]) => new Set(replicas.map(placeOf)).size;
        if (count(after.targetReplicas) >= count(before.replicas)) continue;
        this.#fail(
          `${topicName}-${index} moves to fewer ${kind}: from ${before.replicas} to ${after.targetReplicas}`,
        );
      }
    }
  }

  #problem({ before, after, topicName, index }: PartitionChange, image: MetadataImage): string | undefined {
    if (after === undefined) return undefined;
    const { replicas, isr, elr, lastKnownElr, leader, leaderEpoch, partitionEpoch } = after;
    if (isr.some(id => !replicas.includes(id))) return 'has an in-sync replica that is not a replica';
    if (elr.some(id => !replicas.includes(id))) return 'has an eligible replica that is not a replica';
    if (elr.some(id => isr.includes(id))) return 'has a replica that is in sync and eligible at once';
    const hasNobody = isr.length === 0 && elr.length === 0 && lastKnownElr.length === 0;
    if (hasNobody && !this.#mayHaveNobody(topicName, index, image))
      return 'has no replica left that may lead it';
    if (new Set(isr).size < isr.length) return 'has an in-sync replica twice';
    if (leader !== NO_NODE) {
      if (!isr.includes(leader)) return 'is led by a replica that is not in sync';
      const broker = image.cluster.brokers.get(leader);
      if (broker === undefined || broker.fenced) return 'is led by a fenced broker';
    }
    const fenced = isr.filter(id => image.cluster.brokers.get(id)?.fenced !== false);
    // The last in-sync replica stays when its broker is fenced, because it has all records.
    if (fenced.length > 0 && isr.length > 1) return `has fenced brokers in sync (${fenced.join(', ')})`;
    if (elr.length > 0 && isr.length >= this.#minIsr(topicName, image, replicas.length)) {
      return 'has eligible replicas although enough are in sync';
    }
    if (before === undefined) return undefined;
    if (leaderEpoch < before.leaderEpoch) return `has gone back from leader epoch ${before.leaderEpoch}`;
    if (partitionEpoch < before.partitionEpoch) {
      return `has gone back from partition epoch ${before.partitionEpoch}`;
    }
    if (leader !== before.leader && leader !== NO_NODE && leaderEpoch === before.leaderEpoch) {
      return 'has another leader in the same epoch';
    }
    return undefined;
  }

  #minIsr(topic: string, image: MetadataImage, replicaCount: number): number {
    const { configs } = image;
    const text =
      configs.of({ type: ConfigResourceType.TOPIC, name: topic }).get(MIN_ISR) ??
      configs.of({ type: ConfigResourceType.BROKER, name: '' }).get(MIN_ISR);
    return Math.min(text === undefined ? this.#defaultMinIsr : Number(text), replicaCount);
  }
}
