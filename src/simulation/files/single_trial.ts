import type { Alert } from '../../console/api/alerts.ts';
import { ABOUT_CLIENTS, type NodeReport, readReport } from '../run/reported_health.ts';
import type { Finding } from './errand.ts';
import { acceptsLoss, FAIR_AFTER_KILL, FAIR_ALERTS } from './exemptions.ts';
import { topicAt } from './find_targets.ts';
import type { TrialPlan } from './replicated_trial.ts';
import { firstOf, type SampleCluster, SETTLE_MS } from './sample_cluster.ts';
import { isCompacted } from './sample_reader.ts';
import { MAINTENANCE_MS } from './sample_topics.ts';
import type { TrialScene } from './trial_scene.ts';

/** Alerts that need no duration have fired after this time. */
export const ALERTED_MS = 11_000;
const REPORT_EVERY_MS = 2_000;

/**
 * The verdict for one replica. No wrong record is served. If records or offsets of a partition are missing or unavailable,
 * health is not green and an alert names the partition. If nothing is lost, nothing is reported.
 */
export class SingleTrial {
  readonly #scene: TrialScene;
  readonly #cluster: SampleCluster;
  readonly #plan: TrialPlan;
  readonly #damages: TrialPlan['damages'];
  /** The topics whose records were damaged, and not only files that can be rebuilt. */
  readonly #hit: readonly string[];
  #hasRefused = false;

  constructor(scene: TrialScene, plan: TrialPlan) {
    this.#scene = scene;
    this.#cluster = scene.cluster;
    this.#plan = plan;
    this.#damages = [...plan.earlier, ...plan.damages];
    this.#hit = this.#damages.flatMap(({ path }) => (/(\.log|-\d+)$/.test(path) && topicAt(path)) || []);
    scene.cluster.victimEnded = () => {
      this.#hasRefused = plan.refusal !== undefined;
      return this.#hasRefused;
    };
  }

  /** @throws the first violation */
  async run(): Promise<void> {
    const [scene, cluster] = [this.#scene, this.#cluster];
    const { victim, world } = cluster;
    scene.inflict(this.#plan.damages);
    if (scene.setting.timing === 'running') {
      // The node may serve from its memory what its disk has lost.
      await this.#judge('Before the restart', this.#hit);
      await scene.takeDownLater(this.#plan.random);
    }
    this.#hasRefused = false;
    // A single node has no second copy of its cluster id, so it takes a changed id for its own.
    if (
      this.#damages.some(({ path, text }) => path.endsWith('/meta.properties') && text.startsWith('flipped'))
    )
      scene.forgetCluster();
    victim.start();
    await world.runUntil(() => victim.isServing || this.#hasRefused, 2 * SETTLE_MS);
    if (!victim.isServing && this.#plan.refusal !== undefined) return;
    await cluster.start([victim]);
    // A reader can't tell lost records from compacted, expired or aborted ones, nor miss a marker.
    const mayHide = (topic: string) =>
      isCompacted(cluster, topic) ||
      cluster.topics.some(({ kind, name }) => name === topic && (kind === 'aging' || kind === 'payments'));
    await this.#judge('After the restart', this.#hit.filter(mayHide));
  }

  /** The node's report, without the alerts that name a damaged file, or are fair after this damage. */
  async #readReport(): Promise<NodeReport> {
    const report = await readReport(this.#cluster.victim);
    const byFile = this.#scene.setting.timing === 'kill' ? FAIR_AFTER_KILL : FAIR_ALERTS;
    const fair = this.#damages.map(({ path }) => byFile[path.slice(path.lastIndexOf('/') + 1)]);
    const namesDamage = (name: string, text: string) =>
      name === 'DamagedFiles' && this.#damages.some(({ path }) => text.includes(` found ${path}`));
    const reasons = report.health.reasons.filter(({ what }) => !fair.includes(what));
    const isExcused =
      reasons.length < report.health.reasons.length && reasons.every(({ status }) => status === 'green');
    return {
      ...report,
      health: { ...report.health, reasons, status: isExcused ? 'green' : report.health.status },
      firing: report.firing.filter(({ name, text }) => !fair.includes(name) && !namesDamage(name, text)),
    };
  }

  /** @param doubtful the topics for which a loss may be reported although clients have found none */
  async #judge(when: string, doubtful: readonly string[]): Promise<void> {
    const cluster = this.#cluster;
    const { time } = cluster.world;
    const startMs = time.nowMs;
    // A lookup may pass over lost records, but not because of an index.
    const isWrong = ({ kind, topics }: Finding) =>
      kind === 'wrong' || (kind === 'late' && !topics.some(topic => this.#hit.includes(topic)));
    const findings: Finding[] = [];
    for (const visit of [{ reads: 'quickly' }, { writes: true }, { reads: 'thoroughly' }] as const) {
      findings.push(...(await this.#scene.visit(visit, { isFatal: isWrong })));
      const wrong = findings.find(isWrong);
      if (wrong !== undefined) throw new Error(`${when}, wrong: ${wrong.text}`);
      if ('writes' in visit) await cluster.sleep(MAINTENANCE_MS);
    }
    await cluster.sleep(Math.max(0, startMs + ALERTED_MS - time.nowMs));
    const accepted = this.#damages.filter(acceptsLoss).map(({ path }) => topicAt(path)!);
    const toReport = findings.filter(
      ({ kind, topics }) => kind === 'unavailable' || !accepted.includes(topics[0]!),
    );
    for (const endMs = time.nowMs + SETTLE_MS; ; await cluster.sleep(REPORT_EVERY_MS)) {
      if (this.#hasRefused) return;
      const report = cluster.victim.isServing ? await this.#readReport() : undefined;
      const problem =
        report === undefined
          ? 'the node does not serve'
          : misreport(report, toReport, [...doubtful, ...accepted]);
      if (problem === undefined) return;
      if (time.nowMs >= endMs) throw new Error(`${when}, ${problem}`);
    }
  }
}

function misreport(
  { firing, health }: NodeReport,
  findings: readonly Finding[],
  doubtful: readonly string[],
): string | undefined {
  const alerts = firing.filter(({ name }) => !ABOUT_CLIENTS.test(name));
  const unreported = firstOf(findings, finding => {
    const isReported = health.status !== 'green' && alerts.some(alert => tellsOf(alert, finding));
    return isReported
      ? undefined
      : `not reported (health is ${health.status}), ${finding.kind}: ${finding.text}`;
  });
  if (unreported !== undefined) return unreported;
  const harmed = [...doubtful, ...findings.flatMap(({ topics }) => topics)];
  const needless = alerts.find(({ labels: { topic } }) =>
    topic === undefined ? harmed.length === 0 : !harmed.includes(topic),
  );
  if (needless !== undefined) return `false alarm: ${needless.name}: ${needless.text}`;
  if (harmed.length > 0 || health.status === 'green') return undefined;
  return `false alarm: health is ${health.status}: ${health.reasons.find(({ status }) => status !== 'green')?.text}`;
}

/** An alert about the whole node explains why a partition is unavailable, but not that it lacks records. */
export function tellsOf({ labels: { topic }, text }: Alert, { kind, topics }: Finding): boolean {
  if (topic !== undefined) return topics.includes(topic);
  return kind === 'unavailable' || topics.some(each => text.includes(each));
}
