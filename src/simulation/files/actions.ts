import { METADATA_LOG } from '../../log/directories/log_directory.ts';
import { orThrow } from '../../model/failure.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { SimulatedDisk } from '../simulated_disk.ts';
import { segmentFilesOf } from '../simulated_log_files.ts';
import type { WorldNode } from '../world/world_node.ts';
import { DirectoryCopy, ORDERS } from './directory_copy.ts';
import { CANNOT_KNOW } from './exemptions.ts';
import { folderOf, LOG_DIRECTORY } from './find_targets.ts';
import { INTERLUDE_MS, recreate, runInterlude, writeIntoJournal } from './interludes.ts';
import { type Action, type ActionTrial, INTERLUDES, type Setting, SHAPES } from './trial.ts';
import type { TrialScene } from './trial_scene.ts';

/* People's actions on the files of a node. Each ends with a copy of the log directory, on which the node starts. */

interface Work {
  readonly scene: TrialScene;
  readonly copy: DirectoryCopy;
  readonly variant: string | undefined;
  readonly random: SeededRandom;
  /** The node's disk at its last clean stop. */
  readonly stopped: SimulatedDisk;
}

interface Steps {
  readonly shapes: readonly Setting['shape'][];
  readonly timings: readonly Setting['timing'][];
  readonly variants?: readonly string[];
  /** The timings at which the copy has all acknowledged records. */
  readonly wholeAfter?: readonly Setting['timing'][];
  /** Begins while the node runs, together with the interlude. */
  readonly before?: (work: Work) => unknown;
  /** Runs when the node is down. */
  readonly after?: (work: Work) => unknown;
}

/** A number at the end only gives the trial another random order. */
const LIVE_ORDERS = ['sorted', 'reversed', 'folders1', 'folders2', 'folders3', 'files1', 'files2'];

function copySlowly(
  { copy, random, variant }: Work,
  repeatsTorn = (_folder: string) => false,
): Promise<void> {
  const order = ORDERS[variant!.replace(/\d+$/, '') as keyof typeof ORDERS];
  return copy.addSlowly({ order, durationMs: INTERLUDE_MS, random, repeatsTorn });
}

const STEPS: Readonly<Record<Action, Steps>> = {
  'live-copy': {
    shapes: [...SHAPES, 'all'],
    timings: ['kill'],
    variants: LIVE_ORDERS,
    before: work => copySlowly(work, () => true),
  },
  'torn-copy': {
    shapes: ['follower', 'single'],
    timings: ['kill'],
    variants: ['sorted', 'folders1', 'files1', 'files2'],
    // A single node refuses to start with torn metadata, as the trials of its files show.
    before: work => copySlowly(work, folder => folder.endsWith(METADATA_LOG)),
  },
  'two-passes': {
    shapes: SHAPES,
    timings: ['stop'],
    variants: ['instant', 'folders1', 'files1'],
    wholeAfter: ['stop'],
    before: work => (work.variant === 'instant' ? work.copy.add() : copySlowly(work)),
    after: ({ copy }) => copy.add(),
  },
  'no-dotfiles': {
    shapes: SHAPES,
    timings: ['stop', 'kill', 'power-cut'],
    wholeAfter: ['stop', 'kill'],
    after: ({ copy }) => copy.add().remove(LOG_DIRECTORY, name => name.startsWith('.')),
  },
  'older-folder': {
    shapes: [...SHAPES, 'all'],
    timings: ['stop', 'kill'],
    // A hot folder was copied from the running process, and has its ticket for the journal.
    variants: ['cold', 'hot'],
    before: ({ copy }) => copy.add(),
    after: ({ copy, scene, stopped, variant }) => {
      const older = variant === 'hot' ? copy.disk.copy() : stopped;
      copy.remove(LOG_DIRECTORY, () => true).add();
      for (const { name } of scene.cluster.topics)
        copy.remove(folderOf(name), () => true).add(folderOf(name), older);
    },
  },
  'freed-space': {
    shapes: ['single'],
    timings: ['stop'],
    after: ({ copy }) => {
      const folder = folderOf('aging1');
      const oldest = Number(segmentFilesOf(copy.add().disk, folder)[0]!.baseOffset);
      copy.remove(folder, name => Number.parseInt(name, 10) === oldest);
    },
  },
};

export const ACTION_TRIALS: readonly ActionTrial[] = (Object.keys(STEPS) as Action[]).flatMap(action => {
  const { shapes, timings, variants = [undefined] } = STEPS[action];
  // Older folders leave the metadata alone, so a single controller is enough for one victim of three.
  const votes = (shape: string) => action !== 'older-folder' || shape === 'single' || shape === 'all';
  return shapes
    .flatMap(shape => timings.map(timing => ({ shape, timing, isVoter: votes(shape), action })))
    .flatMap(trial => INTERLUDES.map(interlude => ({ ...trial, interlude })))
    .flatMap(trial => variants.map(variant => ({ ...trial, variant })));
});

export const isWholeCopy = ({ action, timing }: ActionTrial): boolean =>
  STEPS[action].wholeAfter?.includes(timing) === true;

/** Takes a running scene to the moment at which its victims are down, and have their copies as disks. */
export async function act(scene: TrialScene, trial: ActionTrial, random: SeededRandom): Promise<void> {
  const { cluster, prepared, victims } = scene;
  const { action, interlude, timing, variant } = trial;
  const { after, before } = STEPS[action];
  const workOn = ({ disk, id }: WorldNode): Work => {
    return { scene, copy: new DirectoryCopy(disk), variant, random, stopped: prepared.disks[id - 1]! };
  };
  const works = victims.map(workOn);
  if (CANNOT_KNOW.laterProducerIds(trial))
    for (const { services } of cluster.world.brokers)
      orThrow(await cluster.run('a producer id', services!.producerIds.next()));
  await writeIntoJournal(scene);
  cluster.world.trace.note('operator', `begins ${action}`);
  const begun = Promise.all(works.map(work => before?.(work)));
  await runInterlude(scene, interlude, random);
  await cluster.run('the copy', begun);
  // With intact replicas, the metadata goes on without the copy.
  if (CANNOT_KNOW.recreatedTopic(trial) && victims.length < cluster.world.brokers.length) {
    await recreate(scene);
    await writeIntoJournal(scene);
  }
  await scene.settle();
  await scene.takeDown(timing);
  for (const [at, node] of victims.entries()) {
    after?.(works[at]!);
    cluster.world.trace.note('DAMAGE', `${node.name} gets the result of ${action}`);
    node.wipe();
    node.disk.fillFrom(works[at]!.copy.disk);
  }
}
