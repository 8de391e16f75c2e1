import { createTopics } from '../../client/admin/topics.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import type { PartitionMetadata } from '../../client/cluster_metadata.ts';
import { counted } from '../../model/counted.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import type { HealthStatus } from '../../monitor/judge_cluster.ts';
import { findTopics } from '../cluster/find_topics.ts';
import { type Health, judgeHealth } from '../cluster/health_verdict.ts';
import { readHealthFacts } from '../cluster/read_health.ts';
import { type Audit, PATIENCE_MS, Workload } from './workload.ts';

const CHECK_MS = 200;

/** One line of the result. */
export interface StepResult extends Omit<Audit, 'error'> {
  readonly step: string;
  /** The states that health went through. */
  readonly health: readonly HealthStatus[];
  /** The promises that broke, as sentences. */
  readonly broken: readonly string[];
}

/** The parts that the steps of every drill need: topics under load, waits, and the verdict on a step. */
export class DrillRun {
  readonly client: ClusterClient;
  readonly results: StepResult[] = [];
  readonly #report: (result: StepResult) => Promise<void>;
  readonly #workloads: Workload[] = [];
  #health: HealthStatus[] = [];
  #isStopped = false;

  constructor(client: ClusterClient, report: (result: StepResult) => Promise<void>) {
    this.client = client;
    this.#report = report;
  }

  get hasPassed(): boolean {
    return this.results.every(({ broken }) => broken.length === 0);
  }

  /** Creates a topic, and begins to write and read it. */
  async load(
    topic: string,
    size: { readonly partitionCount: number; readonly replicationFactor: number },
  ): Promise<Workload | Failure> {
    // The cluster's defaults must neither refuse nor delete the records.
    const configs = { 'cleanup.policy': 'delete', 'retention.ms': '3600000', 'retention.bytes': '-1' };
    const created = await createTopics(this.client, [{ name: topic, configs, ...size }]);
    const failure =
      (failed(created) ? created : created[0]?.failure) ?? (await this.client.waitForTopic(topic));
    if (failure !== undefined) return failure;
    const partitions = Array.from({ length: size.partitionCount }, (_, index) => ({
      topic,
      partition: asPartitionIndex(index),
    }));
    const workload = new Workload(this.client, partitions);
    this.#workloads.push(workload);
    return workload;
  }

  async partitionsOf(topic: string): Promise<readonly PartitionMetadata[] | Failure> {
    const found = await findTopics(this.client, [topic]);
    return failed(found) ? found : found[0]!.partitions;
  }

  /** Runs a step and checks the workload's records. Does nothing once a promise has broken. */
  async step(step: string, workload: Workload, act: () => Promise<Failure | undefined>): Promise<void> {
    if (this.#isStopped || !this.hasPassed) return;
    this.#health = [];
    const failure = await act();
    const { error, ...audit } = await workload.audit();
    if (this.#health.length === 0) await this.askHealth();
    if (this.#isStopped) return;
    const broken = [
      failure?.message,
      error === undefined ? undefined : `A client got an error: ${error}`,
      audit.acknowledged === 0 ? 'No record was acknowledged' : undefined,
      audit.lost > 0 ? `${counted(audit.lost, 'acknowledged record')} could not be read` : undefined,
      audit.duplicated > 0
        ? `${counted(audit.duplicated, 'record was', 'records were')} read twice`
        : undefined,
    ].filter(text => text !== undefined);
    const result = { step, ...audit, health: this.#health, broken };
    this.results.push(result);
    await this.#report(result);
  }

  /** The verdict of `odradek cluster health`; undefined if no broker answered. */
  async askHealth(): Promise<Health | undefined> {
    const facts = await readHealthFacts(this.client);
    if (failed(facts)) return undefined;
    const health = judgeHealth(facts);
    if (this.#health.at(-1) !== health.verdict) this.#health.push(health.verdict);
    return health;
  }

  /** @param otherwise the sentence of the failure, such as "Health did not turn green" */
  async until(otherwise: string, isDone: () => Promise<boolean>): Promise<Failure | undefined> {
    const { clock } = this.client.ports;
    const endMs = clock.monotonicMs() + PATIENCE_MS;
    while (!this.#isStopped && clock.monotonicMs() < endMs) {
      if (await isDone()) return undefined;
      await this.pause(CHECK_MS);
    }
    return new Failure(Errors.REQUEST_TIMED_OUT, `${otherwise} within ${PATIENCE_MS / 1_000} s`);
  }

  async pause(ms: number): Promise<undefined> {
    await wait(this.client.ports.clock, ms);
    return undefined;
  }

  stop(): void {
    this.#isStopped = true;
    for (const workload of this.#workloads) workload.stop();
  }
}
