import type { BrokerInRack } from '../controller/placement/spread.ts';
import { NO_NODE } from '../model/ids.ts';
import type { PartitionState } from './partition_health.ts';

export interface BrokerState extends BrokerInRack {
  readonly isFenced: boolean;
  /** Whether the broker is active, and has a log directory that is not cordoned. */
  readonly takesReplicas: boolean;
  /** Set if the broker is fenced because the cluster needs a newer release, not because it is down. */
  readonly whyTooOld?: string | undefined;
  /** False for a broker that is not fenced, and still gives the caller no answer. */
  readonly isReachable?: boolean;
}

/** A fenced broker. Its replicas are stuck if a partition has no leader, or no other broker that could take one. */
export interface DeadBroker extends BrokerState {
  readonly replicas: 'none' | 'movable' | 'stuck';
}

/** Says what to do about a broker that will not come back. Each command is one that this cluster accepts. */
export function deadBrokerAdvice({ id, replicas }: DeadBroker): string {
  switch (replicas) {
    case 'none':
      return `remove it with "odradek broker unregister ${id}"`;
    case 'movable':
      return `move its replicas to other brokers with "odradek broker drain ${id} --replicas"`;
    case 'stuck':
      return `give its node.id to a new machine (docs/operations/replace.md)`;
  }
}

/** The fenced brokers, and what can become of their replicas. */
export class DeadBrokers {
  readonly #dead: Map<number, DeadBroker>;
  readonly #aliveCount: number;

  constructor(brokers: readonly BrokerState[]) {
    const fenced = brokers.filter(({ isFenced }) => isFenced);
    this.#dead = new Map(fenced.map(broker => [broker.id, { ...broker, replicas: 'none' }]));
    this.#aliveCount = brokers.length - fenced.length;
  }

  get all(): DeadBroker[] {
    return [...this.#dead.values()];
  }

  note({ leader, removingReplicas, replicas }: PartitionState): void {
    if (this.#dead.size === 0) return;
    const canMove = leader !== NO_NODE && replicas.length - removingReplicas.length <= this.#aliveCount;
    const fate = canMove ? 'movable' : 'stuck';
    for (const id of replicas) {
      const broker = this.#dead.get(id);
      if (broker !== undefined && broker.replicas !== 'stuck' && broker.replicas !== fate)
        this.#dead.set(id, { ...broker, replicas: fate });
    }
  }

  /** The brokers without which a partition has its problem. */
  lacking({ addingReplicas, isr, leader, replicas }: PartitionState): readonly number[] {
    if (leader === NO_NODE)
      return replicas.some(id => this.#dead.has(id)) ? replicas.filter(id => this.#dead.has(id)) : replicas;
    const missing = replicas.filter(id => !isr.includes(id) && !addingReplicas.includes(id));
    return missing.length > 0 ? missing : replicas.slice(0, 1);
  }
}
