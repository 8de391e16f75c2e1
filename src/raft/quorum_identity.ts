import type { Failure } from '../model/failure.ts';
import type { NodeId, Uuid } from '../model/ids.ts';

/** The identity of this node in the quorum, from meta.properties in its metadata directory. */
export interface QuorumIdentity {
  readonly nodeId: NodeId;
  /** Durable before the quorum starts. A new directory gets a new id. */
  readonly directoryId: Uuid;
  /** New for each run of the process. */
  readonly incarnationId: Uuid;
  /** Undefined as long as the directory belongs to no cluster. */
  readonly clusterId: string | undefined;
  /** The id for a cluster that this node creates; random if undefined. */
  readonly initialClusterId?: string | undefined;
  /** Stores the id of the cluster that the directory belongs to from now on; resolves when it is durable. */
  adoptClusterId(clusterId: string): Promise<Failure | undefined>;
}
