import { createTopics } from '../../client/admin/topics.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import type { Clock } from '../../model/ports.ts';
import { wait } from '../../model/wait.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { World } from '../world/world.ts';

/** A fault with the clients and the checks that belong to it. It runs beside the workload and the other faults. */
export interface Scenario {
  /** Lines of server.properties. */
  readonly properties: readonly string[];
  run(context: ScenarioContext): {
    /** Resolves after the other faults have stopped, when this one is repaired. */
    readonly ended: Promise<void>;
    /** Runs when the cluster is whole again. */
    readonly check?: () => Promise<void>;
  };
}

export interface ScenarioContext {
  readonly world: World;
  readonly random: SeededRandom;
  readonly isOver: () => boolean;
}

/** Creates a topic with up to three replicas, and tries again until it exists. */
export async function ensureTopic(
  { client, clock, world }: { readonly client: ClusterClient; readonly clock: Clock; readonly world: World },
  topic: { readonly name: string; readonly partitionCount: number; readonly configs: Record<string, string> },
): Promise<void> {
  const replicationFactor = Math.min(3, world.brokers.length);
  const configs = { 'min.insync.replicas': String(Math.min(2, replicationFactor)), ...topic.configs };
  for (;;) {
    const created = await createTopics(client, [{ ...topic, replicationFactor, configs }]);
    const failure = failed(created) ? created : created[0]!.failure;
    if (failure === undefined || failure.code === Errors.TOPIC_ALREADY_EXISTS) return;
    await wait(clock, 500);
  }
}
