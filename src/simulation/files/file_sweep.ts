import process from 'node:process';
import { crc32c } from '../../records/crc32c.ts';
import { SeededRandom } from '../seeded_random.ts';
import { ACTION_TRIALS, act } from './actions.ts';
import { REFUSALS } from './exemptions.ts';
import { type Damage, planDamage } from './file_faults.ts';
import { pick } from './file_formats.ts';
import { type FoundTarget, findTargets, topicAt } from './find_targets.ts';
import { leaveLeftover, SECOND_SETTINGS } from './first_faults.ts';
import { type PreparedDisks, prepareDisks } from './prepared_disks.ts';
import { ReplicatedTrial, type TrialPlan } from './replicated_trial.ts';
import { RestoredTrial } from './restored_trial.ts';
import { type Layout, layoutOf, type SampleCluster } from './sample_cluster.ts';
import { SingleTrial } from './single_trial.ts';
import { judgeTornCopy } from './torn_trial.ts';
import {
  type ActionTrial,
  ALL_SHAPES,
  ALL_TIMINGS,
  FAULTS,
  type FileTrial,
  type ListedName,
  nameOf,
  type Setting,
  SHAPES,
  type Target,
  TIMINGS,
  type Trial,
} from './trial.ts';
import { TrialScene } from './trial_scene.ts';

/** Many times the events of the longest trial. More mean that nodes repeat something without a pause. */
const MAX_EVENTS = 400_000;

export const SETTINGS: readonly Setting[] = SHAPES.flatMap(shape =>
  TIMINGS.flatMap(timing =>
    (shape === 'single' ? [true] : [false, true]).map(isVoter => ({ shape, timing, isVoter })),
  ),
);

export interface Outcome {
  /** Undefined if the trial has passed. */
  readonly violation: string | undefined;
  readonly hash: string;
  /** The last entries of the trace, oldest first. */
  readonly transcript: () => readonly string[];
}

/** Harms the cluster at the moment of the damage, to show that the verdict notices. */
export type Plant = (cluster: SampleCluster) => void;

const NO_DAMAGE = { damages: [], earlier: [], refusal: undefined };

interface SweepOptions {
  readonly listedName: ListedName;
  /** Decides where files are truncated and flipped, which older copies are taken, and which trials a sample has. */
  readonly seed: number;
  /** Spares the folders of all other topics. */
  readonly topic?: string | undefined;
}

/** The trials of the file sweep (`trial.ts`). They follow from the files that the victim has at the moment of the damage. */
export class FileSweep {
  readonly #options: SweepOptions;
  readonly #prepared = new Map<Layout, Promise<PreparedDisks>>();
  readonly #trials = new Map<Setting, readonly FileTrial[]>();

  constructor(options: SweepOptions) {
    this.#options = options;
  }

  /** The trials whose names have all of these words. */
  async list(words: readonly string[] = []): Promise<Trial[]> {
    const trials: Trial[] = [];
    for (const group of this.#groupsFor(words)) trials.push(...(await group()));
    return trials;
  }

  /** Draws at most `count` different trials. It looks only at the settings that it draws. */
  async sample(count: number, words: readonly string[] = []): Promise<Trial[]> {
    const random = new SeededRandom(this.#options.seed);
    const groups = this.#groupsFor(words);
    const drawn: Trial[] = [];
    while (drawn.length < count && groups.length > 0) {
      const at = random.below(groups.length);
      const trial = pick(
        (await groups[at]!()).filter(each => !drawn.includes(each)),
        random,
      );
      if (trial === undefined) groups.splice(at, 1);
      else drawn.push(trial);
    }
    return drawn;
  }

  /** One group for each setting, one for the second faults and one for the actions. Listing a setting takes a run. */
  #groupsFor(words: readonly string[]): (() => Promise<Trial[]>)[] {
    const matches = (trial: Trial) => words.every(word => nameOf(trial).split('/').includes(word));
    const groupOf = (settings: readonly Setting[]) => async () => {
      const trials: Trial[] = [];
      for (const setting of settings)
        if (mayMatch(setting, words)) trials.push(...(await this.#trialsOf(setting)));
      return trials.filter(matches);
    };
    return [
      ...SETTINGS.map(each => groupOf([each])),
      groupOf(SECOND_SETTINGS),
      async () => ACTION_TRIALS.filter(matches),
    ];
  }

  async #trialsOf(setting: Setting): Promise<readonly FileTrial[]> {
    if (!this.#trials.has(setting)) {
      const scene = await this.#newScene(setting);
      await this.#runUpToDamage(scene);
      const trials = this.#targetsIn(scene)
        .filter(({ target }) => setting.shape === 'single' || setting.isVoter === concernsQuorum(target))
        .flatMap(({ target, paths }) =>
          FAULTS.map(fault => ({ ...setting, target, fault })).filter(
            trial => this.#plan(trial, paths, scene).damages.length > 0,
          ),
        );
      this.#trials.set(setting, trials);
    }
    return this.#trials.get(setting)!;
  }

  async #newScene(setting: Setting): Promise<TrialScene> {
    const layout = layoutOf(setting);
    if (!this.#prepared.has(layout)) this.#prepared.set(layout, prepareDisks(layout));
    return new TrialScene(setting, await this.#prepared.get(layout)!);
  }

  /** @returns the first fault, if the setting has one */
  async #runUpToDamage(scene: TrialScene): Promise<Damage[]> {
    const { leftover, timing } = scene.setting;
    await scene.setUp();
    await scene.takeDown(timing);
    return leftover === undefined
      ? []
      : leaveLeftover(scene, this.#options.listedName, this.#randomFor(leftover));
  }

  #targetsIn({ cluster, prepared, setting: { leftover } }: TrialScene): FoundTarget[] {
    const { listedName } = this.#options;
    const present = findTargets(cluster.victim.disk, listedName);
    if (leftover !== undefined) {
      // The files in other leftover folders are never read.
      const isLeft = (path: string, name: string) => name === leftover || path.includes('/repair.ready/');
      return present.map(({ paths, target }) => ({
        target,
        paths: paths.filter(path => isLeft(path, target.name)),
      }));
    }
    // A file that only a stopped node has in its log directory can come back as an older copy.
    const gone = findTargets(prepared.olderDisks.at(-1)!, listedName).filter(
      ({ target }) => target.place === 'root' && !present.some(each => each.target.name === target.name),
    );
    return [...present, ...gone];
  }

  #randomFor(name: string): SeededRandom {
    return new SeededRandom(this.#options.seed * 2 ** 32 + crc32c(Buffer.from(name)));
  }

  #plan(
    trial: FileTrial,
    paths: readonly string[],
    { cluster, prepared }: TrialScene,
  ): Omit<TrialPlan, 'earlier'> {
    const { topic } = this.#options;
    const random = this.#randomFor(nameOf(trial));
    const where = { disk: cluster.victim.disk, olderDisks: prepared.olderDisks, random };
    const damages = paths
      .flatMap(path => planDamage(trial.fault, path, where) ?? [])
      .filter(
        ({ path }) => topic === undefined || trial.target.place !== 'partition' || topicAt(path) === topic,
      );
    return { damages, random, refusal: REFUSALS.find(({ applies }) => applies(trial)) };
  }

  run(trial: Trial): Promise<Outcome> {
    if ('action' in trial) return this.runAction(trial);
    return this.#judge(trial, async scene => {
      const earlier = await this.#runUpToDamage(scene);
      const key = JSON.stringify(trial.target);
      const { paths } = this.#targetsIn(scene).find(each => JSON.stringify(each.target) === key)!;
      await runVerdict(scene, { ...this.#plan(trial, paths, scene), earlier });
    });
  }

  /** Runs the steps and the verdict of a setting without any damage. */
  runControl(setting: Setting, plant?: Plant): Promise<Outcome> {
    return this.#judge(setting, async scene => {
      const earlier = await this.#runUpToDamage(scene);
      plant?.(scene.cluster);
      await runVerdict(scene, { ...NO_DAMAGE, earlier, random: new SeededRandom(this.#options.seed) });
    });
  }

  runAction(trial: ActionTrial, plant?: Plant): Promise<Outcome> {
    return this.#judge(trial, async scene => {
      const random = this.#randomFor(nameOf(trial));
      await scene.setUp();
      await act(scene, trial, random);
      if (trial.action === 'torn-copy') {
        plant?.(scene.cluster);
        return await judgeTornCopy(scene, trial);
      }
      const hasIntactReplicas = scene.victims.length < scene.cluster.world.brokers.length;
      const verdict = hasIntactReplicas
        ? new ReplicatedTrial(scene, { ...NO_DAMAGE, random })
        : new RestoredTrial(scene, trial);
      plant?.(scene.cluster);
      await verdict.run();
    });
  }

  async #judge(setting: Setting, steps: (scene: TrialScene) => Promise<void>): Promise<Outcome> {
    const scene = await this.#newScene(setting);
    const { world } = scene.cluster;
    const rejected = (error: unknown) => world.fail('A rejected promise was not handled', error);
    process.on('unhandledRejection', rejected);
    world.time.afterEvent = () => {
      if (world.time.executedCount === MAX_EVENTS)
        world.fail(`The nodes are still busy after ${MAX_EVENTS} events`);
    };
    let violation: string | undefined;
    try {
      await steps(scene);
    } catch (error) {
      violation = (world.violation ?? (error as Error)).message;
    }
    // Node reports a rejected promise in a later turn.
    await new Promise(setImmediate);
    process.off('unhandledRejection', rejected);
    return {
      violation: violation ?? world.violation?.message,
      hash: world.trace.hash,
      transcript: () => world.trace.transcript(),
    };
  }
}

function runVerdict(scene: TrialScene, plan: TrialPlan): Promise<void> {
  return new (scene.setting.shape === 'single' ? SingleTrial : ReplicatedTrial)(scene, plan).run();
}

/** The victim is a voter in the trials of these files. Other trials are cheaper with a single controller. */
function concernsQuorum({ name, place }: Target): boolean {
  return place === 'metadata' || name === 'meta.properties';
}

/** Whether the names of a setting's trials can have these words. */
function mayMatch({ leftover, shape, timing }: Setting, words: readonly string[]): boolean {
  const fits = (all: readonly string[], own: readonly string[]) =>
    words.every(word => own.includes(word) || !all.includes(word));
  const places = ['root', 'metadata', 'partition', 'aside'];
  return (
    fits(ALL_SHAPES, [shape]) &&
    fits(ALL_TIMINGS, [timing]) &&
    fits([...places, 'second', 'action'], leftover === undefined ? places : ['second'])
  );
}
