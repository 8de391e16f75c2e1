/*
 * The answer of /health/caught-up: whether a rolling restart may stop the next node.
 *
 * Each replica has to be seen in sync once. A later lag does not count, or load would take all nodes out of a load
 * balancer at once. A partition without a leader does not count until it has one: its leader may be on a node that is
 * started only after this one has caught up.
 */

import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import { counted, listed } from '../model/counted.ts';
import { NO_NODE, type NodeId, type Uuid } from '../model/ids.ts';
import { MOST_SUBJECTS } from './health.ts';

interface ReadyNode {
  readonly nodeId: NodeId;
  readonly image: MetadataImage;
  readonly isBroker: boolean;
  /** Whether the node knows the quorum's leader and its high watermark. */
  readonly followsQuorum: boolean;
}

interface Replica {
  readonly topicId: Uuid;
  readonly index: number;
}

export class CatchUp {
  /** The replicas that were never seen in sync. Undefined until the metadata is current; then it only shrinks. */
  #pending: readonly Replica[] | undefined;

  /** @returns why a ready node has not caught up; undefined if it has */
  check({ followsQuorum, image, isBroker, nodeId }: ReadyNode): string | undefined {
    if (this.#pending === undefined) {
      if (!followsQuorum || (isBroker && image.cluster.brokers.get(nodeId)?.fenced !== false))
        return 'the node has not caught up with the metadata quorum yet';
      this.#pending = [...image.topics.all()].flatMap(({ id, partitions }) =>
        Array.from(partitions, (_, index) => ({ topicId: id, index })),
      );
    }
    const behind: string[] = [];
    this.#pending = this.#pending.filter(({ topicId, index }) => {
      const topic = image.topics.byId(topicId);
      const partition = topic?.partitions[index];
      if (topic === undefined || partition === undefined) return false;
      const { addingReplicas, isr, leader, replicas } = partition;
      // Writes do not depend on a replica that a reassignment still copies.
      if (!replicas.includes(nodeId) || isr.includes(nodeId) || addingReplicas.includes(nodeId)) return false;
      if (leader !== NO_NODE) behind.push(`${topic.name}-${index}`);
      return true;
    });
    if (behind.length === 0) return undefined;
    return `${counted(behind.length, 'replica')} of this node must still catch up: ${listed(behind, MOST_SUBJECTS)}`;
  }
}
