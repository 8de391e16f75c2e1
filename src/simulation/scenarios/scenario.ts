import { createTopics } from '../../client/admin/topics.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import type { Clock } from '../../model/ports.ts';
import { wait } from '../../model/wait.ts';
import type { FaultKind } from '../faults/fault_kinds.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { Load, Workload } from '../workload/workload.ts';
import type { WorkloadTopic } from '../workload/workload_topic.ts';
import type { World } from '../world/world.ts';

/** The nodes of a cluster: combined ones, controllers alone, and brokers alone. */
export type Shape = readonly [combined: number, controllers: number, brokers: number];

export const countBrokers = ([combined, , brokers]: Shape) => combined + brokers;
export const countControllers = ([combined, controllers]: Shape) => combined + controllers;

/** A feature or a fault, with the settings, clients and checks that belong to it. It runs beside the workload and the others. */
export interface Scenario {
  /** The lines of server.properties that it needs, also in a cluster with default settings. */
  readonly properties?: readonly string[] | ((random: SeededRandom) => readonly string[]);
  /** Whether it can run in such a cluster; true without this. */
  readonly fits?: (shape: Shape) => boolean;
  /** The faults that would make its checks wrong. */
  readonly forbids?: readonly FaultKind[];
  readonly load?: Partial<Load>;
  /** Adds to the topics of the workload, or changes them. */
  topics?(
    topics: readonly WorkloadTopic[],
    brokerCount: number,
    random: SeededRandom,
  ): readonly WorkloadTopic[];
  /** Called before the first start of the nodes. */
  prepare?(world: World, random: SeededRandom): void;
  /** Called when the faults begin. */
  run?(context: ScenarioContext): ScenarioRun;
}

/** The further steps of a scenario, in their order. */
export interface ScenarioRun {
  /** Resolves after the other faults have stopped, when those of the scenario are repaired. */
  readonly ended?: Promise<void>;
  /** Whether the scenario can't do without any node before {@link recover}. */
  readonly needsAllNodes?: boolean;
  /** Runs when the other faults are repaired. */
  repair?(): Promise<void>;
  /** Runs when the cluster is whole again. */
  endWriting?(): Promise<unknown>;
  /** Runs when nothing is written any more. */
  check?(): Promise<void>;
  /** Runs after all checks, when no administrator changes the cluster. It may move replicas, and ends when they rest. */
  rearrange?(): Promise<void>;
  /** Runs before the workload reads everything back. */
  endReading?(): Promise<void>;
  readBack?(): Promise<void>;
  /** The number of transactions that their producers know to be committed. */
  committedCount?(): number;
}

export interface ScenarioContext {
  readonly world: World;
  readonly random: SeededRandom;
  readonly workload: Workload;
  readonly load: Load;
  readonly isOver: () => boolean;
  /** Adds a cluster of one node, which has the invariants of the first and the faults of its links. */
  addSite(name: string): World;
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
