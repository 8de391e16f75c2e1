import { deleteTopics } from '../../client/admin/topics.ts';
import { orThrow } from '../../model/failure.ts';
import type { SeededRandom } from '../seeded_random.ts';
import { areLogFilesOnDisk, logFilesOf } from '../simulated_log_files.ts';
import { folderOf } from './find_targets.ts';
import { configure, create } from './prepared_disks.ts';
import { emptyLog } from './promises.ts';
import { firstOf } from './sample_cluster.ts';
import { SMALL_SEGMENTS } from './sample_topics.ts';
import type { Interlude } from './trial.ts';
import type { TrialScene } from './trial_scene.ts';

/* The cluster's work while a person handles its files. */

const ROUNDS = 8;
const ROUND_MS = 250;
export const INTERLUDE_MS = ROUNDS * ROUND_MS;

/** A log joins the journal only after some appends to a segment, so the small segments of other trials hardly use it. */
const LARGER_SEGMENTS = { 'internal.segment.bytes': '2500' };
const MAX_JOINING_ROUNDS = 12;

/** Writes until the victims have records of the plain and compacted topics that only the journal makes durable. */
export async function writeIntoJournal(scene: TrialScene): Promise<void> {
  const { cluster, victims } = scene;
  const topics = cluster.named('plain', 'table');
  await configure(cluster, [...topics, ...cluster.named('payments')], LARGER_SEGMENTS);
  const usesJournal = (folder: string) =>
    victims.every(
      ({ disk }) => !logFilesOf(disk, folder).at(-1)!.isOnDisk && areLogFilesOnDisk(disk, folder),
    );
  for (let round = 0; !topics.map(folderOf).every(usesJournal); round++) {
    if (round === MAX_JOINING_ROUNDS) throw new Error('The logs do not use the journal');
    await scene.write();
    await cluster.sleep(ROUND_MS / 10);
  }
}

/** Writes for at least {@link INTERLUDE_MS}, with the interlude's event after one of the first rounds. */
export async function runInterlude(
  scene: TrialScene,
  interlude: Interlude,
  random: SeededRandom,
): Promise<void> {
  const eventRound = 1 + random.below(ROUNDS / 2);
  for (let round = 0; round < ROUNDS; round++) {
    await scene.write();
    await scene.cluster.sleep(ROUND_MS);
    if (round === eventRound && interlude === 'compacted') await compact(scene);
    if (round === eventRound && interlude === 'recreated') await recreate(scene);
  }
  await writeIntoJournal(scene);
}

/** Closes the segments of the tables that are in the journal, and waits until compaction has replaced them. */
async function compact(scene: TrialScene): Promise<void> {
  const { cluster, victims } = scene;
  const tables = cluster.named('table');
  const filesOf = () => victims.flatMap(({ disk }) => tables.map(name => logFilesOf(disk, folderOf(name))));
  const active = new Set(filesOf().map(files => files.at(-1)));
  const remains = () => filesOf().some(files => files.some(file => active.has(file)));
  await configure(cluster, tables, { ...SMALL_SEGMENTS, 'min.cleanable.dirty.ratio': '0' });
  for (let round = 0; remains(); round++) {
    if (round === 2 * ROUNDS) throw new Error('The tables are not compacted');
    await scene.write();
    await cluster.sleep(ROUND_MS);
  }
  await configure(cluster, tables, { 'min.cleanable.dirty.ratio': undefined });
}

/** Deletes the plain topics if they exist, and creates them again. */
export async function recreate(scene: TrialScene): Promise<void> {
  const { cluster, promises } = scene;
  const names = cluster.named('plain');
  const existing = names.filter(name => cluster.stateOf(name) !== undefined);
  for (const { failure } of orThrow(await cluster.run('a deletion', deleteTopics(cluster.admin, existing))))
    orThrow(failure);
  await cluster.until(() => firstOf(names, name => cluster.stateOf(name) && `${name} is not deleted`));
  await create(cluster, names);
  for (const name of names) promises.logs.set(name, emptyLog());
  // Groups lose their offsets with the topic.
  for (const commit of promises.commits) if (names.includes(commit.topic)) commit.isAcknowledged = false;
  await cluster.untilInSync();
  await scene.giveRole();
  scene.renewWriter();
}
