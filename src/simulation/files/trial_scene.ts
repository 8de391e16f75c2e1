import type { SeededRandom } from '../seeded_random.ts';
import type { WorldNode } from '../world/world_node.ts';
import type { Finding } from './errand.ts';
import { LIKE_TORN_WRITES } from './exemptions.ts';
import { type Damage, inflict } from './file_faults.ts';
import { loadDisks, type PreparedDisks, writeRound } from './prepared_disks.ts';
import type { Promises } from './promises.ts';
import { SampleCluster } from './sample_cluster.ts';
import { SampleReader } from './sample_reader.ts';
import { SampleWriter } from './sample_writer.ts';
import type { Setting } from './trial.ts';

/** The longest time that clients may have to wait, once the nodes that a trial starts are running. */
const PAUSE_MS = 10_000;
const MAX_QUORUM_ELECTIONS = 20;

/** The work of clients in one step of a trial. */
export interface Visit {
  readonly writes?: boolean;
  readonly reads?: 'quickly' | 'thoroughly';
}

/** A cluster with its clients, and the steps that all trials of a setting share. */
export class TrialScene {
  readonly cluster: SampleCluster;
  readonly setting: Setting;
  readonly prepared: PreparedDisks;
  readonly promises: Promises;
  readonly victims: readonly WorldNode[];
  readonly #reader: SampleReader;
  #writer: SampleWriter;

  constructor(setting: Setting, prepared: PreparedDisks) {
    this.setting = setting;
    this.cluster = new SampleCluster(prepared.layout, 2);
    this.victims = setting.shape === 'all' ? this.cluster.world.nodes : [this.cluster.victim];
    this.prepared = prepared;
    this.promises = structuredClone(prepared.promises);
    this.#reader = new SampleReader(this.cluster, this.promises);
    this.#writer = new SampleWriter(this.cluster, this.promises);
  }

  /** Starts the cluster, and writes once with the victim in its role. */
  async setUp(): Promise<void> {
    const { cluster, promises } = this;
    await loadDisks(cluster, this.prepared);
    await cluster.start(cluster.world.nodes);
    await this.#chooseController();
    await cluster.untilInSync();
    await this.giveRole();
    await this.write();
    await this.settle();
    const logOf = (topic: string) => cluster.replicaAt(cluster.victim, topic)!.log!;
    for (const topic of cluster.topicNames) promises.committedEnds.set(topic, logOf(topic).highWatermark);
    for (const topic of cluster.named('tiered'))
      promises.logs.get(topic)!.tieredEnd = logOf(topic).localLogStartOffset;
  }

  /** Runs a round of writes. @throws if one fails */
  write(): Promise<void> {
    return writeRound(this.cluster, this.#writer);
  }

  /** Waits until all replicas have the last writes, and have noted that in their files. */
  async settle(): Promise<void> {
    await this.cluster.sleep(LIKE_TORN_WRITES.newestWritesMs);
    await this.cluster.untilInSync();
  }

  /** Restarts the applications that write. */
  renewWriter(): void {
    this.#writer.close();
    this.#writer = new SampleWriter(this.cluster, this.promises);
  }

  /** Lets the clients accept another cluster id, as Kafka's clients do. */
  forgetCluster(): void {
    this.cluster.admin.forgetCluster();
    this.#reader.forgetCluster();
    this.#writer.forgetCluster();
  }

  /** A victim that votes has the same role in the quorum as in the partitions. */
  async #chooseController(): Promise<void> {
    const { cluster, setting } = this;
    const { victim, world } = cluster;
    if (!setting.isVoter) return;
    const active = () => world.controllers.find(node => node.process?.broker.isActiveController);
    for (let count = 0; count < MAX_QUORUM_ELECTIONS; count++) {
      await cluster.until(() => (active() === undefined ? 'there is no active controller' : undefined));
      const node = active()!;
      if ((node === victim) === (setting.shape !== 'follower')) return;
      await cluster.stop(node);
      await cluster.start([node]);
    }
    throw new Error('The victim does not get its role in the quorum');
  }

  /** Lets the victim lead or follow all partitions, as the shape says. */
  async giveRole(): Promise<void> {
    const { others, victim } = this.cluster;
    await this.cluster.elect(this.setting.shape === 'follower' ? others[0]! : victim);
  }

  /** Ends the victims' processes. In the shape `last` the other brokers stop before it, and so do the other voters. */
  async takeDown(how: Setting['timing']): Promise<void> {
    if (how === 'running') return;
    const { cluster, setting } = this;
    const { others, victim, world } = cluster;
    if (setting.shape === 'last') {
      const voters = setting.isVoter ? world.controllers.filter(node => node !== victim) : [];
      for (const node of [...others, ...voters]) await cluster.stop(node);
    }
    for (const node of this.victims) {
      if (how === 'stop') await cluster.stop(node);
      else {
        world.trace.note('operator', 'kills', { node: node.id });
        node.kill();
        if (how === 'power-cut') node.disk.crash('drop-unsynced');
      }
    }
  }

  /** Ends a victim whose files were damaged while it ran. A clean stop writes some of them again, and a kill does not. */
  takeDownLater(random: SeededRandom): Promise<void> {
    return this.takeDown(random.chance(0.5) ? 'stop' : 'kill');
  }

  inflict(damages: readonly Damage[]): void {
    const { victim, world } = this.cluster;
    for (const { path, text } of damages) world.trace.note('DAMAGE', `${victim.name}:${path} is ${text}`);
    inflict(victim.disk, damages);
  }

  /**
   * Lets the clients work for at most {@link PAUSE_MS}.
   * @param meanwhile runs first, while the clients try; its time does not count
   * @param isFatal ends the visit at once if it holds for a finding
   */
  async visit(
    { writes = false, reads }: Visit,
    {
      meanwhile,
      isFatal,
    }: { readonly meanwhile?: () => Promise<void>; readonly isFatal: (finding: Finding) => boolean },
  ): Promise<Finding[]> {
    const { cluster } = this;
    cluster.world.trace.note('clients', 'begin', { writes, reads });
    const errand = cluster.newErrand();
    if (reads !== undefined) this.#reader.startPass(errand, { isThorough: reads === 'thoroughly' });
    if (writes) this.#writer.startRound(errand);
    await meanwhile?.();
    await cluster.world.runUntil(() => errand.isDone || errand.findings.some(isFatal), PAUSE_MS);
    const findings = errand.end();
    if (writes && findings.some(({ kind }) => kind === 'unavailable')) this.renewWriter();
    return findings;
  }
}
