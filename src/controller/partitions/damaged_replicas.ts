import type { BrokerHeartbeatRequest } from '../../messages/63_broker_heartbeat.ts';
import { MAX_REPORTED_DAMAGED_LOGS } from '../../messages/63_broker_heartbeat.ts';
import { SEVERITY } from '../../metadata/impairments.ts';
import type { NodeId, PartitionIndex, Uuid } from '../../model/ids.ts';

type DamagedLog = BrokerHeartbeatRequest['damagedLogs'][number];

/**
 * The replicas that wait for a repair, from the last heartbeat of each broker. They lead only if no other in-sync replica
 * can. Only the active controller knows them, in memory.
 */
export class DamagedReplicas {
  readonly #byBroker = new Map<NodeId, ReadonlyMap<string, DamagedLog>>();

  get isEmpty(): boolean {
    return this.#byBroker.size === 0;
  }

  report(brokerId: NodeId, logs: readonly DamagedLog[]): void {
    const entries = logs
      .slice(0, MAX_REPORTED_DAMAGED_LOGS)
      .map(log => [`${log.topicId}:${log.partitionIndex}`, log] as const);
    if (entries.length === 0) this.#byBroker.delete(brokerId);
    else this.#byBroker.set(brokerId, new Map(entries));
  }

  of(brokerId: NodeId): DamagedLog[] {
    return [...(this.#byBroker.get(brokerId)?.values() ?? [])];
  }

  /** The severity on the scale of impairments; 0 for an intact replica. */
  severityOf(topicId: Uuid, index: PartitionIndex, replica: NodeId): number {
    return this.#byBroker.get(replica)?.has(`${topicId}:${index}`) ? SEVERITY.damaged : 0;
  }
}
