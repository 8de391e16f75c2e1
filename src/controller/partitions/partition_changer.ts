import { reportsLogEnds } from '../../metadata/capabilities.ts';
import { ELIGIBLE_LEADER_REPLICAS_FEATURE } from '../../metadata/features.ts';
import { defaultDirectory, hasOnlineDirectory, isActive } from '../../metadata/image/broker_registration.ts';
import type { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import type { TopicImage } from '../../metadata/image/topics_image.ts';
import {
  type Impairment,
  impairmentsIn,
  isKeptOut,
  SEVERITY,
  severityOf,
} from '../../metadata/impairments.ts';
import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import { NO_NODE, type NodeId, type PartitionIndex, type Uuid } from '../../model/ids.ts';
import { UNASSIGNED_DIRECTORY } from '../../model/uuid.ts';
import type { MetadataView } from '../metadata_view.ts';
import { type TopicPolicies, topicPolicies } from '../topics/topic_policies.ts';
import {
  type ElectionType,
  type PartitionTarget,
  partitionChange,
  type Standing,
} from './partition_change.ts';

/** Changes of brokers in the current decision, which the image does not show yet. */
interface BrokerChanges {
  /** Brokers that leave the in-sync replicas and stop leading. */
  readonly removed?: ReadonlySet<NodeId>;
  /** A broker that becomes available as leader. */
  readonly added?: NodeId;
  /** Brokers whose replicas have this {@link Standing}. They leave the in-sync and the eligible replicas. */
  readonly suspect?: ReadonlySet<NodeId>;
  readonly empty?: ReadonlySet<NodeId>;
}

const NO_BROKERS: ReadonlySet<NodeId> = new Set();

export interface PartitionPlace {
  readonly topic: TopicImage;
  readonly index: PartitionIndex;
  readonly partition: PartitionRegistration;
}

/** Creates the records of one decision that change partitions. */
export class PartitionChanger {
  readonly #context: MetadataView;
  readonly #removed: ReadonlySet<NodeId>;
  readonly #added: NodeId;
  readonly #standingOf: (replica: NodeId) => Standing;
  readonly #elrEnabled: boolean;
  readonly #impairments: readonly Impairment[];
  readonly #policies = new Map<Uuid, TopicPolicies>();

  constructor(context: MetadataView, changes: BrokerChanges = {}) {
    this.#context = context;
    this.#removed = changes.removed ?? NO_BROKERS;
    this.#added = changes.added ?? NO_NODE;
    this.#standingOf = id =>
      changes.empty?.has(id) ? 'empty' : changes.suspect?.has(id) ? 'suspect' : 'complete';
    this.#impairments = impairmentsIn(context.image);
    this.#elrEnabled = context.image.features.levelOf(ELIGIBLE_LEADER_REPLICAS_FEATURE) > 0;
  }

  policiesOf(topic: TopicImage): TopicPolicies {
    let policies = this.#policies.get(topic.id);
    if (policies === undefined) {
      policies = topicPolicies(this.#context, topic);
      this.#policies.set(topic.id, policies);
    }
    return policies;
  }

  /** @param election default: `unclean` if the topic allows it, otherwise `online` */
  change(
    place: PartitionPlace,
    target: PartitionTarget,
    election?: ElectionType,
  ): MetadataRecord | undefined {
    const { topic, index, partition } = place;
    const { cluster } = this.#context.image;
    const { metadataVersion } = this.#context;
    const policies = this.policiesOf(topic);
    return partitionChange({
      topicId: topic.id,
      index,
      partition,
      target,
      election: election ?? (policies.uncleanElection ? 'unclean' : 'online'),
      canLead: replica => this.#canLead(partition, replica, target),
      reportsLogEnd: replica =>
        !this.#isUnregistered(replica) && reportsLogEnds(cluster.brokers.get(replica)),
      severity:
        this.#impairments.length === 0 && this.#context.damaged.isEmpty
          ? undefined
          : replica => this.#severityOf(place, replica),
      defaultDirectory: replica => defaultDirectory(cluster.brokers.get(replica), metadataVersion),
      minIsr: policies.minIsr,
      elrEnabled: this.#elrEnabled,
      standingOf: this.#standingOf,
      metadataVersion,
    });
  }

  /**
   * Elects a replica whose log directory is missing, with an empty log in another directory. Only for requests of
   * people who accept that the records are lost.
   */
  electWithEmptyLog(place: PartitionPlace): MetadataRecord | undefined {
    const { partition } = place;
    for (const replica of partition.replicas) {
      const target = { leader: replica, directory: { replica, directory: UNASSIGNED_DIRECTORY } };
      if (this.#canLead(partition, replica, target)) return this.change(place, target);
    }
    return undefined;
  }

  /**
   * Changes every partition that `isAffected` selects: brokers that are removed or not complete leave its in-sync replicas,
   * and a leader is elected if it needs one.
   */
  changeWhere(
    isAffected: (partition: PartitionRegistration, place: PartitionPlace) => boolean,
  ): MetadataRecord[] {
    const records: MetadataRecord[] = [];
    this.#context.image.topics.forEachPartition((partition, index, topic) => {
      const place = { topic, index, partition };
      const record = isAffected(partition, place) ? this.leave(place) : undefined;
      if (record !== undefined) records.push(record);
    });
    return records;
  }

  /** Changes a partition as {@link changeWhere} does. */
  leave(place: PartitionPlace): MetadataRecord | undefined {
    const election = this.uncleanCandidates(place).length > 1 ? 'online' : undefined;
    return this.change(place, { isr: place.partition.isr.filter(replica => this.#stays(replica)) }, election);
  }

  /** The replicas that an automatic unclean election may choose. `log_survey.ts` chooses among several. */
  uncleanCandidates({ partition, topic }: PartitionPlace): NodeId[] {
    if (!this.policiesOf(topic).uncleanElection) return [];
    return partition.replicas.filter(replica => this.#canLead(partition, replica, {}));
  }

  /** Takes the leadership, and the place among the in-sync replicas, from impaired replicas that others can replace. */
  demote(place: PartitionPlace): MetadataRecord | undefined {
    const { partition } = place;
    const severity = (replica: NodeId) => this.#severityOf(place, replica);
    if (this.#isBetterLedByEligible(place)) return this.change(place, { isr: [] }, 'online');
    const isr = partition.isr.filter(replica => !this.isKeptOut(place, replica));
    const isDue =
      isr.length < partition.isr.length || isr.some(each => severity(each) < severity(partition.leader));
    // Brokers that shut down are still in sync for a moment, but replace nobody.
    if (!isDue || !isr.every(replica => this.#canLead(partition, replica, {}))) return undefined;
    return this.change(place, { isr }, 'online');
  }

  /** Whether healthy replicas have fallen out of sync because of their leader. They have all committed records. */
  #isBetterLedByEligible(place: PartitionPlace): boolean {
    const { partition } = place;
    if (partition.elr.length === 0 || !partition.hasLeader) return false;
    return (
      partition.isr.every(
        replica => severityOf(this.#impairments, partition, replica) >= SEVERITY.cannotCommit,
      ) &&
      partition.elr.some(
        replica =>
          this.#canLead(partition, replica, {}) && this.#severityOf(place, replica) < SEVERITY.cannotCommit,
      )
    );
  }

  #severityOf({ topic, index, partition }: PartitionPlace, replica: NodeId): number {
    return Math.max(
      severityOf(this.#impairments, partition, replica),
      this.#context.damaged.severityOf(topic.id, index, replica),
    );
  }

  isKeptOut({ partition, topic }: PartitionPlace, replica: NodeId): boolean {
    return isKeptOut(this.#impairments, partition, replica, this.policiesOf(topic).minIsr);
  }

  #stays(replica: NodeId): boolean {
    return !this.#removed.has(replica) && this.#standingOf(replica) === 'complete';
  }

  /** Only a broker that is being unregistered is both removed and suspect. */
  #isUnregistered(replica: NodeId): boolean {
    return this.#removed.has(replica) && this.#standingOf(replica) === 'suspect';
  }

  #canLead(partition: PartitionRegistration, replica: NodeId, target: PartitionTarget): boolean {
    if (!this.#stays(replica)) return false;
    const broker = this.#context.image.cluster.brokers.get(replica);
    if (broker === undefined || !(replica === this.#added || isActive(broker))) return false;
    const directory =
      target.directory?.replica === replica ? target.directory.directory : partition.directoryOf(replica);
    return directory === undefined || hasOnlineDirectory(broker, directory);
  }
}

/** Whether the broker is in sync with the partition. */
export const isInSync = (brokerId: NodeId) => (partition: PartitionRegistration) =>
  partition.isr.includes(brokerId);

/** Whether the broker is in sync with the partition, or an eligible leader of it. */
export const isInSyncOrEligible = (brokerId: NodeId) => (partition: PartitionRegistration) =>
  partition.isr.includes(brokerId) || partition.elr.includes(brokerId);
