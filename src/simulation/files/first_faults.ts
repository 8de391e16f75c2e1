import type { SeededRandom } from '../seeded_random.ts';
import { logFilesOf } from '../simulated_log_files.ts';
import { type Damage, planDamage, planReplacement } from './file_faults.ts';
import { findTargets, folderOf, topicAt } from './find_targets.ts';
import { SETTLE_MS } from './sample_cluster.ts';
import { MAINTENANCE_MS } from './sample_topics.ts';
import type { Fault, ListedName, Setting, Target } from './trial.ts';
import type { TrialScene } from './trial_scene.ts';

/* Some names appear only after a fault. A trial of such a leftover begins with that fault, on the same disk. */

interface FirstFault {
  readonly shapes: readonly Setting['shape'][];
  /** The segments that it hits. */
  readonly place: Target['place'];
  readonly position: Target['position'];
  readonly fault: Fault | 'foreign' | 'failed sync';
}

const OF_PARTITIONS = { shapes: ['last', 'preferred', 'follower', 'single'], place: 'partition' } as const;
/** A repair needs the other controllers, which the shape `last` stops. */
const OF_METADATA = {
  shapes: ['preferred', 'follower'],
  place: 'metadata',
  position: 'active',
  fault: 'flipped',
} as const;

/** By the name that each leaves. */
const FIRST_FAULTS: Readonly<Record<string, FirstFault>> = {
  '.damaged': { ...OF_PARTITIONS, position: 'middle', fault: 'removed' },
  '.incomplete': { ...OF_PARTITIONS, position: 'active', fault: 'emptied' },
  '*.lost': { ...OF_PARTITIONS, position: 'active', fault: 'cut' },
  '*.foreign': { ...OF_PARTITIONS, position: 'middle', fault: 'foreign' },
  '.failed-sync': { ...OF_PARTITIONS, position: 'active', fault: 'failed sync' },
  'repair.part': OF_METADATA,
  'repair.ready': OF_METADATA,
  'damaged-': OF_METADATA,
};

export const SECOND_SETTINGS: readonly Setting[] = Object.entries(FIRST_FAULTS).flatMap(
  ([leftover, { place, shapes }]) =>
    shapes.map(shape => ({
      shape,
      timing: 'kill',
      isVoter: shape === 'single' || place === 'metadata',
      leftover,
    })),
);

/**
 * Inflicts the first fault on a victim that is down, and starts it. It is killed when it is about to remove the leftover,
 * or after it has served for a while.
 */
export async function leaveLeftover(
  scene: TrialScene,
  listedName: ListedName,
  random: SeededRandom,
): Promise<Damage[]> {
  const { cluster, setting } = scene;
  const { victim, world } = cluster;
  const { disk } = victim;
  const { fault, place, position } = FIRST_FAULTS[setting.leftover!]!;
  const { paths } = findTargets(disk, listedName).find(
    ({ target }) => target.place === place && target.name === '*.log' && target.position === position,
  )!;
  const damages = paths.flatMap(path => {
    if (fault === 'failed sync') return [];
    if (fault !== 'foreign') return planDamage(fault, path, { disk, olderDisks: [], random }) ?? [];
    return planReplacement(
      path,
      logFilesOf(disk, folderOf(topicAt(path) === 'table1' ? 'plain1' : 'table1'))[0]!,
    );
  });
  scene.inflict(damages);
  cluster.victimEnded = () => fault === 'failed sync';
  disk.faults = ({ kind, path }) => {
    const isRemoval = (kind === 'remove' || kind === 'rename') && disk.namespace.find(path) !== undefined;
    if (isRemoval && listedName(path.slice(path.lastIndexOf('/') + 1)) === setting.leftover) victim.kill();
    const fails = fault === 'failed sync' && victim.isServing && kind === 'sync' && paths.includes(path);
    return fails ? { code: 'EIO' } : undefined;
  };
  victim.start();
  await world.runUntil(() => victim.isServing || !victim.isUp, SETTLE_MS);
  await world.runUntil(() => !victim.isUp, MAINTENANCE_MS);
  if (fault === 'failed sync' && victim.isUp) await scene.visit({ writes: true }, { isFatal: () => false });
  victim.kill();
  disk.faults = undefined;
  return damages;
}
