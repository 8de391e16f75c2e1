import type { SeededRandom } from '../seeded_random.ts';
import type { WorldNode } from '../world/world_node.ts';
import { findDifference } from './equal_replicas.ts';
import type { Refusal } from './exemptions.ts';
import { type Damage, planUndo } from './file_faults.ts';
import { type SampleCluster, SETTLE_MS } from './sample_cluster.ts';
import { MAINTENANCE_MS } from './sample_topics.ts';
import type { TrialScene, Visit } from './trial_scene.ts';

/** In the shape `last` the victim runs for this time before the other nodes start. Clients try from its start on. */
const HEAD_START_MS = 1_500;
/** An operator puts a file back if the node does not serve after this time. */
const PATIENCE_MS = 5_000;
const COMPARE_EVERY_MS = 250;

export interface TrialPlan {
  readonly damages: readonly Damage[];
  /** The first of two faults, which the victim has already met. */
  readonly earlier: readonly Damage[];
  readonly refusal: Refusal | undefined;
  readonly random: SeededRandom;
}

/**
 * The verdict for three replicas. Clients notice at most a short pause: after the damage, through the victim as the leader,
 * and through each other broker alone. All replicas end in sync and equal.
 */
export class ReplicatedTrial {
  readonly #scene: TrialScene;
  readonly #cluster: SampleCluster;
  readonly #plan: TrialPlan;
  /** Empty unless the victim may refuse to serve until its files are put back. */
  readonly #undo: readonly Damage[];
  /** Whether the victim may stop by itself now, and whether it is then started again at once. */
  #mayStop = false;
  #restartsOnStop = false;

  constructor(scene: TrialScene, plan: TrialPlan) {
    this.#scene = scene;
    this.#cluster = scene.cluster;
    this.#plan = plan;
    const { victim } = scene.cluster;
    const isPutBack = plan.refusal?.remedy === 'restore the file';
    this.#undo = isPutBack ? plan.damages.map(({ path }) => planUndo(path, victim.disk)) : [];
    scene.cluster.victimEnded = () => {
      // A node may give several reasons before it has stopped.
      if (!this.#mayStop || victim.isUp || !this.#restartsOnStop) return isPutBack || this.#mayStop;
      this.#restartsOnStop = false;
      victim.start();
      return true;
    };
  }

  /** @throws the first violation */
  async run(): Promise<void> {
    const [scene, cluster] = [this.#scene, this.#cluster];
    scene.inflict(this.#plan.damages);
    if (scene.setting.timing === 'running') await this.#runOn();
    await this.#restart();
    await this.#serveThroughVictim();
    await cluster.untilInSync();
    await cluster.until(() => findDifference(cluster), { everyMs: COMPARE_EVERY_MS });
    await this.#serveAlone();
  }

  async #demand(when: string, visit: Visit, meanwhile?: () => Promise<void>): Promise<void> {
    const [finding] = await this.#scene.visit(visit, {
      isFatal: () => true,
      ...(meanwhile && { meanwhile }),
    });
    if (finding !== undefined) throw new Error(`${when}, ${finding.kind}: ${finding.text}`);
  }

  /** In the shape `last` nobody reads before the restart, so that no repair spares the victim a start with the damage. */
  async #runOn(): Promise<void> {
    const scene = this.#scene;
    this.#mayStop = this.#plan.refusal?.remedy === 'restart';
    this.#restartsOnStop = true;
    await this.#demand('After the damage', { writes: true });
    await this.#helpVictim();
    if (scene.setting.shape === 'last') await this.#cluster.sleep(MAINTENANCE_MS);
    else {
      await this.#serveThroughVictim();
      await scene.giveRole();
    }
    await this.#cluster.untilInSync();
    this.#restartsOnStop = false;
    await scene.takeDownLater(this.#plan.random);
    this.#mayStop = false;
  }

  async #restart(): Promise<void> {
    const cluster = this.#cluster;
    const visit = { writes: true, reads: 'quickly' } as const;
    cluster.victim.start();
    if (this.#scene.setting.shape !== 'last') {
      await this.#demand('After the restart', visit);
      await this.#helpVictim();
      return;
    }
    await this.#demand('After the restart', visit, async () => {
      await cluster.sleep(HEAD_START_MS);
      for (const node of cluster.world.nodes) if (node !== cluster.victim) node.start();
      // The partitions wait for their last in-sync replica.
      await this.#helpVictim();
    });
  }

  async #helpVictim(): Promise<void> {
    const { victim, world } = this.#cluster;
    if (this.#undo.length === 0) return;
    await world.runUntil(() => victim.isServing || !victim.isUp, PATIENCE_MS);
    if (victim.isServing && !victim.isStopping) return;
    victim.kill();
    this.#scene.inflict(this.#undo);
    victim.start();
  }

  /** A victim that finds its damage may give partitions away until they are repaired, and is elected again then. */
  async #serveThroughVictim(): Promise<void> {
    const cluster = this.#cluster;
    const { topicNames, victim, world } = cluster;
    const epochs = () => topicNames.map(topic => cluster.stateOf(topic)?.leaderEpoch).join();
    const endMs = world.time.nowMs + SETTLE_MS;
    while (world.time.nowMs < endMs) {
      await cluster.elect(victim);
      const before = epochs();
      await cluster.sleep(MAINTENANCE_MS);
      await this.#demand('With the victim as leader', { writes: true, reads: 'thoroughly' });
      if (epochs() === before) return;
    }
    throw new Error(`After ${SETTLE_MS / 1_000} s the victim still gives partitions away`);
  }

  async #serveAlone(): Promise<void> {
    const cluster = this.#cluster;
    await cluster.stop(cluster.victim);
    for (const alone of cluster.others) {
      // The tier may write to its catalog during the stop, and one broker can't commit that.
      if (!(await this.#leaveAlone(alone))) await this.#leaveAlone(alone, 2 * MAINTENANCE_MS);
      await this.#demand(`With ${alone.name} alone`, { reads: 'quickly' });
    }
  }

  /** @returns whether all records of the broker are committed */
  async #leaveAlone(node: WorldNode, afterMs = 0): Promise<boolean> {
    const cluster = this.#cluster;
    await cluster.start(cluster.others);
    await cluster.sleep(afterMs);
    await cluster.untilInSync(cluster.others);
    await cluster.stop(cluster.others.find(each => each !== node)!);
    const logs = cluster.topicNames.map(topic => cluster.replicaAt(node, topic)?.log);
    return logs.every(log => log?.highWatermark === log?.endOffset);
  }
}
