import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { withHabits } from '../../conformance/applications/clients.ts';
import type { Command } from '../../harness/children.ts';
import { partitionOf } from '../../src/testing/chaos/compare.ts';
import { until } from '../until.ts';
import type { Finding } from './outcome.ts';
import type { ServicePlan } from './plan.ts';
import { Readers } from './readers.ts';
import { Sender } from './sender.ts';
import type { PartitionState, Stage } from './stage.ts';

/** A client stands still if it makes no progress for this time. It is above the default timeouts of sessions and rebalances. */
const PATIENCE_MS = 130_000;
const SEND_PAUSE_MS = 100;
/** Like the requests of a web server, the sends of an application don't pile up without a limit. */
const MAX_CONCURRENT_SENDS = 50;
/** Time for the replication of a record that was acknowledged with acks=1. */
const REPLICATION_MS = 3_000;
const BURST_ROUNDS = 12;

/** A producer that writes to a busy topic and now and then to a quiet topic, and a group that reads both. */
export class Service {
  readonly plan: ServicePlan;
  readonly busyTopic: string;
  readonly quietTopic: string;
  readonly sender: Sender;
  readonly readers: Readers;
  readonly #command: Command;
  readonly #stage: Stage;
  #deleted: readonly PartitionState[] = [];
  #traffic: NodeJS.Timeout | undefined;

  constructor(plan: ServicePlan, { command, stage }: { readonly command: Command; readonly stage: Stage }) {
    this.plan = plan;
    this.#command = withHabits(command, plan.habits);
    this.#stage = stage;
    this.busyTopic = `${plan.name}-orders`;
    this.quietTopic = `${plan.name}-refunds`;
    const logPath = join(stage.folder, `${plan.name}-producer.log`);
    this.sender = new Sender(this.#commandOf('producer', this.topics, '-'), {
      logPath,
      hasKeys: plan.hasKeys,
    });
    this.readers = this.newGroup(plan.name, { topics: this.topics, size: plan.consumers });
  }

  get topics(): string[] {
    return [this.busyTopic, this.quietTopic];
  }

  #commandOf(role: string, topics: readonly string[], group: string): Command {
    return {
      ...this.#command,
      args: [...this.#command.args, role, this.#stage.nodes.address, topics.join(), group],
    };
  }

  newGroup(
    group: string,
    { topics, size }: { readonly topics: readonly string[]; readonly size: number },
  ): Readers {
    const logPaths = Array.from({ length: size }, (_, at) =>
      join(this.#stage.folder, `${group}-consumer${at}.log`),
    );
    return new Readers(this.#commandOf('consumer', topics, group), logPaths, this.#stage.stoppedBrokers);
  }

  get #maySend(): boolean {
    return this.sender.pending.size < (this.plan.isConcurrent ? MAX_CONCURRENT_SENDS : 1);
  }

  /** @param isSlow for long events, so that sends keep beginning until their end */
  startTraffic(isSlow: boolean): void {
    const send = () => this.#maySend && this.sender.send(this.busyTopic);
    this.#traffic = setInterval(send, SEND_PAUSE_MS * (isSlow ? 12 : 1));
  }

  stopTraffic(): void {
    clearInterval(this.#traffic);
  }

  /** Writes to the busy topic, and then to both topics, also in one call. */
  async sendBurst(): Promise<void> {
    const { busyTopic, quietTopic, sender } = this;
    const rounds = (...calls: string[][]) => Array.from({ length: BURST_ROUNDS }, () => calls).flat();
    for (const calls of [rounds([busyTopic]), [[quietTopic]], rounds([busyTopic, quietTopic], [busyTopic])]) {
      for (const topics of calls) {
        if (!(await until(() => this.#maySend, PATIENCE_MS))) return;
        sender.send(...topics);
        await sleep(SEND_PAUSE_MS / 5);
      }
      if (!(await until(() => sender.pending.size === 0, PATIENCE_MS))) return;
    }
  }

  forget(topics = this.topics): void {
    for (const topic of topics) {
      this.sender.forget(topic);
      this.readers.forget(topic);
    }
    this.readers.committed = new Map();
  }

  async noteCommitted(): Promise<void> {
    type Described = { partitions: { topic: string; partition: number; committedOffset: number | null }[] };
    const [group] = await this.#stage.query<Described[]>(`group describe ${this.plan.name}`);
    this.readers.committed = new Map(
      group!.partitions.map(each => [`${each.topic}-${each.partition}`, each.committedOffset ?? 0]),
    );
  }

  /** Waits until all sends have ended and the group has caught up, and compares both with the stored records. */
  async judge(): Promise<Finding[]> {
    const { sender, readers, topics } = this;
    await until(() => sender.pending.size === 0, PATIENCE_MS);
    let stored = await this.#stage.read(topics);
    if (sender.missesAny(stored)) await sleep(REPLICATION_MS);
    // The record of a failed send may still arrive.
    for (let count = -1; stored.length !== count; stored = await this.#stage.read(topics)) {
      count = stored.length;
      await readers.untilPast(stored, PATIENCE_MS);
    }
    const hasStaleLeaders = await this.#hasStaleLeaders();
    return [
      ...sender.judge(stored).map(finding => ({ ...finding, hasStaleLeaders })),
      ...readers.judge(topics, stored),
    ];
  }

  /** To be called before the topics are deleted. */
  async noteLeaders(): Promise<void> {
    this.#deleted = await this.#stage.partitions(this.topics);
  }

  /** Judges the producer's waits since the last call. */
  async #hasStaleLeaders(): Promise<boolean> {
    const waits = [...this.sender.waits];
    this.sender.waits.clear();
    if (waits.length === 0) return false;
    const stale = (await this.#stage.partitions(this.topics)).flatMap(now => {
      const old = this.#deleted.find(each => partitionOf(each) === partitionOf(now));
      if (old === undefined || old.leaderEpoch <= now.leaderEpoch) return [];
      // The client may have missed the last elections of the deleted topic.
      const others = this.#stage.nodes.brokers.filter(({ id }) => id !== now.leader);
      return others.map(({ id }) => `${partitionOf(now)} ${id}`);
    });
    return waits.every(each => stale.includes(each));
  }

  /** Restarts the programs that have not recovered, as their team would. So each event meets a working service. */
  async revive(findings: readonly Finding[]): Promise<void> {
    if (
      findings.some(
        ({ kind, isAfter }) =>
          kind === 'producer stands still' || (kind === 'send failed' && isAfter === true),
      )
    )
      this.sender.restart();
    if (!findings.some(({ kind }) => kind === 'consumer stands still')) return;
    await Promise.all(this.readers.programs.map(program => program.stop()));
    this.readers.start();
  }

  kill(): void {
    this.stopTraffic();
    this.sender.program.kill();
    this.readers.kill();
  }
}
