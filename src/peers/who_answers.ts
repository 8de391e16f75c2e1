import { ApiVersions } from '../messages/18_api_versions.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { asNodeId, type NodeId, type Uuid } from '../model/ids.ts';
import type { Endpoint, PeerSender } from './peer_sender.ts';

export interface ProcessIdentity {
  readonly nodeId: NodeId;
  /** Undefined while the node belongs to no cluster. */
  readonly clusterId: string | undefined;
  /** New with each start of the process. */
  readonly incarnationId: Uuid;
}

export interface AnsweringProcess extends ProcessIdentity {
  /** The ids that its cluster had before disaster recoveries. */
  readonly formerClusterIds: readonly string[];
}

/**
 * The process that answers at an address, for a process that looks for others with its own node id:
 *
 *     self      this process
 *     rival     another process with the same node id, and of the same cluster unless one of them has none yet
 *     stranger  a node with another id, or of another cluster
 *     unnamed   a node that does not identify itself: Apache Kafka's, or an earlier release
 *     nobody    the machine refuses the connection: no process listens there
 *     silence   no answer came in time, which proves nothing
 */
export type Answerer = 'self' | 'rival' | 'stranger' | 'unnamed' | 'nobody' | 'silence';

const TIMEOUT_MS = 500;
/** The first version with tagged fields. */
const MIN_VERSION = 3;

/**
 * Asks the node at `endpoint` to identify its process.
 * @returns undefined if the node can't: it is Apache Kafka's, or an earlier release
 */
export async function askProcess(
  peers: PeerSender,
  endpoint: Endpoint,
  timeoutMs = TIMEOUT_MS,
): Promise<AnsweringProcess | Failure | undefined> {
  const request = { clientSoftwareName: 'odradek', clientSoftwareVersion: '1', asksForProcess: true };
  const options = { timeoutMs, minVersion: MIN_VERSION };
  const answer = await peers.send(endpoint, ApiVersions, request, options);
  if (failed(answer)) return answer.code === Errors.UNSUPPORTED_VERSION ? undefined : answer;
  const { nodeId, clusterId, incarnationId, formerClusterIds } = answer.process;
  if (nodeId < 0) return undefined;
  return {
    nodeId: asNodeId(nodeId),
    clusterId: clusterId === '' ? undefined : clusterId,
    incarnationId: incarnationId as Uuid,
    formerClusterIds,
  };
}

/** Finds out which process answers at `endpoint`, seen from the process `self`. */
export async function whoAnswers(
  peers: PeerSender,
  endpoint: Endpoint,
  self: ProcessIdentity,
): Promise<Answerer> {
  const answer = await askProcess(peers, endpoint);
  if (answer === undefined) return 'unnamed';
  if (failed(answer)) {
    const found = await peers.probe(endpoint, TIMEOUT_MS);
    return found === 'refused' ? 'nobody' : 'silence';
  }
  const { nodeId, clusterId, incarnationId } = answer;
  if (incarnationId === self.incarnationId) return 'self';
  const isForeign = clusterId !== undefined && self.clusterId !== undefined && clusterId !== self.clusterId;
  return nodeId === self.nodeId && !isForeign ? 'rival' : 'stranger';
}

/** The reason for a process to end when another one has its node id. */
export function rivalFailure(nodeId: NodeId, { host, port }: Endpoint): Failure {
  return new Failure(
    Errors.DUPLICATE_BROKER_REGISTRATION,
    `Another process with node.id=${nodeId} runs at ${host}:${port}, the address that the cluster has for this node. ` +
      `Give this process its own node.id and log directories; or, if it replaces the other process, stop that one first`,
  );
}
