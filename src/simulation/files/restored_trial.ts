import { acceptLoss, listLosses } from '../../client/admin/losses.ts';
import { failed, orThrow } from '../../model/failure.ts';
import { isInternalTopic } from '../../model/topic_name.ts';
import { ABOUT_CLIENTS, readReport } from '../run/reported_health.ts';
import type { SimulatedDisk } from '../simulated_disk.ts';
import { isWholeCopy } from './actions.ts';
import { readCopiedLog } from './copied_log.ts';
import { findDifference } from './equal_replicas.ts';
import type { Finding } from './errand.ts';
import { CANNOT_KNOW, isInvalidBatch, isOfTransactionInDoubt, lacksJournal } from './exemptions.ts';
import { recreate } from './interludes.ts';
import { allowOutvotedCopy } from './outvoted_copy.ts';
import { configure } from './prepared_disks.ts';
import type { WrittenRecord } from './promises.ts';
import { RestoredLog } from './restored_log.ts';
import { firstOf, type SampleCluster } from './sample_cluster.ts';
import { isCompacted } from './sample_reader.ts';
import { MAINTENANCE_MS, SEGMENT_RECORDS } from './sample_topics.ts';
import { ALERTED_MS, tellsOf } from './single_trial.ts';
import type { ActionTrial } from './trial.ts';
import type { TrialScene, Visit } from './trial_scene.ts';

/**
 * The verdict for nodes that all start from copies, so that no intact replica is left. No wrong record is served, and a whole
 * copy loses nothing. Other losses are reported, and their offsets are not used again. What a copy holds is served once the
 * operator has accepted the losses, and before that if three replicas lack only their ends.
 */
export class RestoredTrial {
  readonly #scene: TrialScene;
  readonly #cluster: SampleCluster;
  readonly #trial: ActionTrial;
  readonly #copies: readonly SimulatedDisk[];
  /** The topics with the allowances of `CANNOT_KNOW.transactions` and `CANNOT_KNOW.recreatedTopic`. */
  readonly #inDoubt: readonly string[];
  readonly #recreated: readonly string[];
  readonly #logs: RestoredLog[] = [];
  /** The trial goes on after these, so that one topic's violation does not hide those of others. */
  readonly #violations: string[] = [];

  constructor(scene: TrialScene, trial: ActionTrial) {
    this.#scene = scene;
    this.#cluster = scene.cluster;
    this.#trial = trial;
    this.#copies = scene.victims.map(({ disk }) => disk.copy());
    this.#inDoubt = CANNOT_KNOW.transactions(trial) ? scene.cluster.named('payments') : [];
    this.#recreated = CANNOT_KNOW.recreatedTopic(trial) ? scene.cluster.named('plain') : [];
  }

  /** @throws the violations, one on each line */
  async run(): Promise<void> {
    await this.#runSteps().catch((error: Error) => this.#violations.push(error.message));
    if (this.#violations.length > 0) throw new Error([...new Set(this.#violations)].join('\n'));
  }

  async #runSteps(): Promise<void> {
    const [scene, cluster] = [this.#scene, this.#cluster];
    const restoredMs = cluster.machine.clock.nowMs();
    scene.renewWriter();
    if (CANNOT_KNOW.laterMetadata(this.#trial)) allowOutvotedCopy(scene);
    await cluster.start(scene.victims);
    await cluster.sleep(ALERTED_MS);
    await this.#readCopies();
    await this.#visit({ reads: 'quickly' });
    // Readers rightly wait at an open transaction until its producer has started again.
    await this.#visit({ writes: true });
    await this.#judgeReports(await this.#visit({ reads: 'quickly' }));
    await this.#acceptLosses();
    const findings = [
      ...(await this.#visit({ writes: true })),
      ...(await this.#visit({ reads: 'thoroughly' })),
    ];
    for (const { kind, text } of findings)
      if (kind !== 'missing') this.#violations.push(`After accept-loss, ${kind}: ${text}`);
    for (const log of this.#logs) {
      const { knownEnd, name, withheld } = log;
      const reused = await this.#firstReused(log);
      if (!this.#inDoubt.includes(name))
        this.#deny(withheld, `After accept-loss, ${name} does not serve what a copy holds`);
      this.#deny(reused, `${name} is known to have reached ${knownEnd}, but uses offsets again`);
    }
    if (this.#violations.length > 0) return;
    if (CANNOT_KNOW.recreatedTopic(this.#trial)) await recreate(scene);
    await cluster.untilInSync();
    const mayDiffer = (topic: string) =>
      CANNOT_KNOW.longerReplicas(this.#trial) && isCompacted(cluster, topic);
    const equal = cluster.topicNames.filter(topic => !mayDiffer(topic));
    await cluster.until(() => findDifference(cluster, equal), { everyMs: MAINTENANCE_MS });
    await this.#judgeRetention(restoredMs);
  }

  /**
   * In a transaction that is in doubt, a producer may get an epoch again. The leader then takes its batch for the retry of an old
   * batch, and answers with the old offsets. That is a wrong outcome, but the offsets keep their old records.
   */
  async #firstReused({ name, reusing }: RestoredLog): Promise<bigint | undefined> {
    if (reusing.length === 0 || !this.#inDoubt.includes(name)) return reusing[0]?.offset;
    const topic = { name, id: this.#cluster.idOf(name), sharesName: false };
    const read = (disks: readonly SimulatedDisk[]) =>
      this.#cluster.run('a read', Promise.all(disks.map(disk => readCopiedLog(disk, topic))));
    const logs = await read(this.#scene.victims.map(({ disk }) => disk.copy()));
    const copies = await read(this.#copies);
    const isTakenForRetry = ({ offset }: WrittenRecord) => {
      const stored = logs.flatMap(({ held }) => held.get(offset) ?? []);
      return stored.length > 0 && stored.every(time => copies.some(({ held }) => held.get(offset) === time));
    };
    return reusing.find(record => !isTakenForRetry(record))?.offset;
  }

  #deny(offset: bigint | undefined, text: string): void {
    if (offset !== undefined) this.#violations.push(`${text}, from offset ${offset}`);
  }

  async #visit(visit: Visit): Promise<Finding[]> {
    const isJudged = (each: Finding) => {
      if (this.#recreated.includes(each.topics[0]!)) return isInvalidBatch(each);
      return !this.#inDoubt.includes(each.topics[0]!) || !isOfTransactionInDoubt(each);
    };
    const isFatal = (each: Finding) => isJudged(each) && (each.kind === 'wrong' || isWholeCopy(this.#trial));
    const findings = (await this.#scene.visit(visit, { isFatal })).filter(isJudged);
    const fatal = findings.find(isFatal);
    if (fatal !== undefined) throw new Error(`After the restart, ${fatal.kind}: ${fatal.text}`);
    return findings;
  }

  async #readCopies(): Promise<void> {
    const [{ promises, victims }, cluster] = [this.#scene, this.#cluster];
    for (const topic of cluster.topics) {
      const { kind, name } = topic;
      if (this.#recreated.includes(name)) continue;
      const sharesName = kind === 'plain' && this.#trial.interlude === 'recreated';
      const copied = { name, id: cluster.idOf(name), sharesName };
      const copies = await cluster.run(
        'a read',
        Promise.all(this.#copies.map(disk => readCopiedLog(disk, copied))),
      );
      const leading = victims.findIndex(node => {
        const replica = cluster.replicaAt(node, name);
        return replica?.isLeader === true && replica.log?.completeness === 'complete';
      });
      const judged = CANNOT_KNOW.longerReplicas(this.#trial) && leading >= 0 ? [copies[leading]!] : copies;
      this.#logs.push(new RestoredLog(topic, promises.logs.get(name)!, judged));
    }
    if (CANNOT_KNOW.laterCommits(this.#trial))
      for (const commit of promises.commits.slice(this.#scene.prepared.promises.commits.length))
        commit.isAcknowledged = false;
  }

  async #judgeReports(findings: readonly Finding[]): Promise<void> {
    const trial = this.#trial;
    await this.#cluster.sleep(ALERTED_MS);
    const reports = await Promise.all(this.#scene.victims.map(readReport));
    const alerts = reports.flatMap(({ firing }) => firing).filter(({ name }) => !ABOUT_CLIENTS.test(name));
    const isGreen = reports.some(({ health }) => health.status === 'green');
    const losses = findings.filter(
      ({ kind, topics }) => kind === 'unavailable' || topics.every(isInternalTopic),
    );
    for (const log of this.#logs) {
      const { name } = log;
      if (this.#inDoubt.includes(name)) continue;
      const lost = log.firstLost({ isKnown: CANNOT_KNOW.laterRecords(trial) });
      if (lost !== undefined)
        losses.push({ kind: 'missing', topics: [name], text: `${name} lacks offset ${lost}` });
      if (trial.shape !== 'all' || !log.lacksOnlyEnds) continue;
      this.#deny(
        log.withheld,
        `The replicas of ${name} lack only their ends, but the best log is not served`,
      );
      const own = alerts.filter(({ labels }) => labels['topic'] === name);
      this.#deny(log.firstUnnamed(own), `No alert names the lost end of ${name}`);
    }
    for (const loss of losses)
      if (isGreen || !alerts.some(alert => tellsOf(alert, loss)))
        this.#violations.push(
          `Not reported (${isGreen ? 'health is green' : 'no alert'}), ${loss.kind}: ${loss.text}`,
        );
    if (isGreen && lacksJournal(trial)) this.#violations.push('Health is green without the journal');
    if (!isWholeCopy(trial) || CANNOT_KNOW.pageCacheSurvived(trial)) return;
    const alarm = reports[0]!.health.reasons.find(({ status }) => status !== 'green');
    if (alarm !== undefined) this.#violations.push(`False alarm: ${alarm.text}`);
  }

  /** `odradek cluster accept-loss --all --execute` */
  async #acceptLosses(): Promise<void> {
    const cluster = this.#cluster;
    const losses = orThrow(await cluster.run('the list of losses', listLosses(cluster.admin)));
    for (const loss of new Map(losses.map(each => [`${each.broker} ${each.topic}`, each])).values()) {
      const refusal = await cluster.run('accept-loss', acceptLoss(cluster.admin, loss));
      cluster.world.trace.note('operator', 'accepts a loss', {
        ...loss,
        ...(failed(refusal) && { refusal }),
      });
    }
    await cluster.sleep(MAINTENANCE_MS);
  }

  /** Lets the records from before the restart expire. Only the segment with the last of them may stay. */
  async #judgeRetention(restoredMs: number): Promise<void> {
    const cluster = this.#cluster;
    const names = cluster.named('aging');
    await configure(cluster, names, { 'retention.ms': `${cluster.machine.clock.nowMs() - restoredMs}` });
    const problemOf = (name: string) => {
      const start = cluster.replicaAt(cluster.victim, name)!.log!.logStartOffset;
      const expired = [...this.#scene.promises.logs.get(name)!.served].filter(
        ({ offset, timestamp }) => offset >= start && timestamp < restoredMs,
      );
      return expired.length > SEGMENT_RECORDS
        ? `retention keeps ${expired.length} expired records of ${name}`
        : undefined;
    };
    await cluster.until(() => firstOf(names, problemOf), { limitMs: 3 * MAINTENANCE_MS });
  }
}
