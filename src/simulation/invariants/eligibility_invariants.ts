import { isActive } from '../../metadata/image/broker_registration.ts';
import type { MetadataDelta } from '../../metadata/image/metadata_delta.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import {
  LeaderRecoveryState,
  type PartitionRegistration,
} from '../../metadata/image/partition_registration.ts';
import { NO_NODE, type NodeId, type Uuid } from '../../model/ids.ts';
import type { Partition } from '../../replica/partition.ts';
import type { BrokerProcess } from '../broker_process.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';
import { giveUp, type Ledgers } from './ledger.ts';
import { allowsUncleanElections, isCached } from './write_caching.ts';

/**
 * Every replica that may become the leader, because the metadata has it as in sync or eligible (KIP-966), has all
 * committed records: if it led, those that it lacks would be lost. This is checked when the metadata changes, when a
 * broker registers, and when a replica shrinks; only for running processes that the metadata knows.
 */
export class EligibilityInvariants {
  readonly #world: World;
  readonly #ledgers: Ledgers;
  /** The newest metadata of any node. It changes with that node. */
  #image: MetadataImage | undefined;
  #lastOffset = -1n;
  /**
   * By node: the process that was registered when the current one started. Until that changes, nothing is checked.
   */
  readonly #predecessors = new Map<number, Uuid | undefined>();

  constructor(world: World, ledgers: Ledgers) {
    this.#world = world;
    this.#ledgers = ledgers;
  }

  opened(node: WorldNode, process: BrokerProcess): void {
    this.#predecessors.set(node.id, this.#image?.cluster.brokers.get(node.id as NodeId)?.incarnationId);
    process.services!.metadata.subscribe('check', {
      metadataChanged: (delta, image) => {
        if (image.lastOffset <= this.#lastOffset) return;
        this.#lastOffset = image.lastOffset;
        this.#image = image;
        this.#changed(delta, image);
      },
    });
  }

  #changed(delta: MetadataDelta, image: MetadataImage): void {
    for (const { topicId, topicName, index, before, after } of delta.partitions()) {
      if (after === undefined) continue;
      // The leader may be gone again, if the node got several changes at once.
      const wasUnclean = delta.topics.get(topicId)?.uncleanElections.includes(index) === true;
      if ((wasUnclean || isUncleanElection(before, after)) && isCached(topicName, image)) {
        const ledger = this.#ledgers.of(topicId, index, `${topicName}-${index}`);
        const isOffered = after.replicas.some(
          id =>
            isActive(image.cluster.brokers.get(id)) && (ledger.durable.get(id) ?? 0n) >= ledger.committedEnd,
        );
        if (!isOffered || allowsUncleanElections(topicName, image)) {
          this.#world.coverage.exempts('write caching');
          giveUp(ledger, after.leaderEpoch);
        }
      }
      for (const id of candidates(after)) this.#check(image, id, { topicId, index });
    }
    const changed = [...delta.brokers].filter(
      ([, { before, after }]) => before?.epoch !== after?.epoch || before?.fenced !== after?.fenced,
    );
    if (changed.length === 0) return;
    image.topics.forEachPartition((partition, index, topic) => {
      for (const id of candidates(partition)) {
        if (changed.some(([each]) => each === id)) this.#check(image, id, { topicId: topic.id, index });
      }
    });
  }

  /** The node's replica was opened, or has fewer records than before. */
  replicaShrank(node: WorldNode, { topicId, index }: Partition): void {
    const partition = this.#image?.topics.byId(topicId)?.partitions[index];
    const id = node.id as NodeId;
    if (partition !== undefined && candidates(partition).includes(id)) {
      this.#check(this.#image!, id, { topicId, index });
    }
  }

  #check(
    image: MetadataImage,
    id: NodeId,
    { topicId, index }: { readonly topicId: string; readonly index: number },
  ): void {
    const ledger = this.#ledgers.find(topicId, index);
    if (ledger === undefined) return;
    const { name, process } = this.#world.node(id);
    const registered = image.cluster.brokers.get(id);
    if (process?.services === undefined || registered === undefined) return;
    if (registered.incarnationId === this.#predecessors.get(id)) return;
    const end = ledger.durable.get(id) ?? 0n;
    if (end >= ledger.committedEnd) return;
    this.#world.fail(
      `metadata ${image.lastOffset}: ${name} may lead ${ledger.name}, but ends at ${end}; committed is ` +
        `${ledger.committedEnd}`,
    );
  }
}

const candidates = ({ isr, elr }: PartitionRegistration): readonly NodeId[] =>
  elr.length === 0 ? isr : [...isr, ...elr];

/** Whether a leader was elected that may lack records, because no replica with all of them was available. */
function isUncleanElection(before: PartitionRegistration | undefined, after: PartitionRegistration): boolean {
  if (before === undefined || after.leader === NO_NODE || after.leaderEpoch === before.leaderEpoch)
    return false;
  // The leader may have recovered already, if the node got several changes at once.
  return (
    after.leaderRecoveryState === LeaderRecoveryState.recovering || !candidates(before).includes(after.leader)
  );
}
