import { Errors, isRetriable } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import type { ConnectionGate, PeerIdentity } from '../peers/connection_gate.ts';
import { type Endpoint, endpointOfNode } from '../peers/peer_sender.ts';
import { formatHostPort, isSameAddress } from '../settings/address.ts';

/**
 * Keeps the connections of a client in one cluster: that of its first connection, unless it was told an id. A broker
 * that has answered at a bootstrap address is reached there, because its advertised address may lead elsewhere or
 * nowhere, as it does behind a tunnel.
 */
export class ClusterGate implements ConnectionGate {
  readonly #bootstrapServers: readonly Endpoint[];
  #clusterId: string | undefined;
  /** The bootstrap addresses by the broker that answered there last; each address at most once. */
  readonly #entrances = new Map<number, Endpoint>();
  /** The brokers whose last connection did not open. The number of brokers bounds them. */
  readonly #unreached = new Set<number>();
  /** The bootstrap addresses at which another cluster answered last. */
  readonly #foreign = new Set<Endpoint>();

  constructor(bootstrapServers: readonly Endpoint[], clusterId: string | undefined) {
    this.#bootstrapServers = bootstrapServers;
    this.#clusterId = clusterId;
  }

  /** Undefined until a broker has told it. */
  get clusterId(): string | undefined {
    return this.#clusterId;
  }

  /** Set while each bootstrap address leads to another cluster. */
  get replacement(): Failure | undefined {
    if (this.#foreign.size === 0 || this.#foreign.size < this.#bootstrapServers.length) return undefined;
    return new Failure(
      Errors.INCONSISTENT_CLUSTER_ID,
      `The cluster ${this.#clusterId} is gone from ${this.#bootstrapServers.map(formatHostPort).join(', ')}, which now belongs to another cluster. To use that cluster, run the command again`,
    );
  }

  forgetCluster(): void {
    this.#clusterId = undefined;
  }

  isUnreached(nodeId: number): boolean {
    return this.#unreached.has(nodeId);
  }

  placeOf(endpoint: Endpoint): Endpoint {
    return (endpoint.nodeId === undefined ? undefined : this.#entrances.get(endpoint.nodeId)) ?? endpoint;
  }

  admit(endpoint: Endpoint, place: Endpoint, found: PeerIdentity): Failure | undefined {
    const { clusterId, formerClusterIds, nodeId } = found;
    const [address, own] = [formatHostPort(place), this.#clusterId];
    // A disaster recovery gives the same cluster a new id.
    const isForeign =
      own !== undefined && clusterId !== undefined && clusterId !== own && !formerClusterIds.includes(own);
    for (const each of this.#bootstrapServers.filter(server => isSameAddress(server, place))) {
      if (isForeign) this.#foreign.add(each);
      else this.#foreign.delete(each);
    }
    if (isForeign)
      return refusal(`${address} belongs to the cluster ${clusterId}, not to ${own}, so no request was sent`);
    if (!isSameAddress(endpoint, place) && nodeId !== endpoint.nodeId)
      return refusal(`${address} does not lead to broker ${endpoint.nodeId} this time`);
    this.#clusterId = clusterId ?? own;
    if (endpoint.nodeId === undefined) this.#learnEntrance(place, nodeId);
    else this.#unreached.delete(endpoint.nodeId);
    return undefined;
  }

  #learnEntrance(place: Endpoint, nodeId: number | undefined): void {
    for (const [id, each] of this.#entrances) if (isSameAddress(each, place)) this.#entrances.delete(id);
    if (nodeId === undefined) return;
    this.#entrances.set(nodeId, endpointOfNode(nodeId, place));
    this.#unreached.delete(nodeId);
  }

  notOpened(endpoint: Endpoint, place: Endpoint, failure: Failure): Failure {
    const { nodeId } = endpoint;
    if (nodeId === undefined) return failure;
    if (!isSameAddress(endpoint, place)) {
      // It may be a load balancer. The retry goes to the advertised address.
      this.#entrances.delete(nodeId);
      return failure;
    }
    this.#unreached.add(nodeId);
    const isTyped = this.#bootstrapServers.some(each => isSameAddress(each, endpoint));
    if (isTyped || !isRetriable(failure.code)) return failure;
    return new Failure(
      failure.code,
      `${failure.message}. Broker ${nodeId} advertises ${formatHostPort(endpoint)}. If it is running, make that address lead to it, or change its advertised.listeners (docs/deployment/tunnels.md)`,
    );
  }
}

/** Worth a retry, because a name may still have its old address. */
const refusal = (text: string): Failure => new Failure(Errors.NETWORK_EXCEPTION, text);
