import process from 'node:process';
import { crc32c } from '../../records/crc32c.ts';
import { SeededRandom } from '../seeded_random.ts';
import { REFUSALS } from './exemptions.ts';
import { type Damage, planDamage } from './file_faults.ts';
import { pick } from './file_formats.ts';
import { type FoundTarget, findTargets, topicAt } from './find_targets.ts';
import { type PreparedDisks, prepareDisks } from './prepared_disks.ts';
import { ReplicatedTrial, type TrialPlan } from './replicated_trial.ts';
import { type Layout, layoutOf, type SampleCluster } from './sample_cluster.ts';
import { SingleTrial } from './single_trial.ts';
import {
  FAULTS,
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
  readonly #trials = new Map<Setting, readonly Trial[]>();

  constructor(options: SweepOptions) {
    this.#options = options;
  }

  /** The trials whose names have all of these words. */
  async list(words: readonly string[] = []): Promise<Trial[]> {
    const trials: Trial[] = [];
    for (const setting of settingsFor(words)) trials.push(...(await this.#trialsOf(setting, words)));
    return trials;
  }

  /** Draws at most `count` different trials. It looks only at the settings that it draws. */
  async sample(count: number, words: readonly string[] = []): Promise<Trial[]> {
    const random = new SeededRandom(this.#options.seed);
    const settings = settingsFor(words);
    const drawn: Trial[] = [];
    while (drawn.length < count && settings.length > 0) {
      const at = random.below(settings.length);
      const trial = pick(
        (await this.#trialsOf(settings[at]!, words)).filter(each => !drawn.includes(each)),
        random,
      );
      if (trial === undefined) settings.splice(at, 1);
      else drawn.push(trial);
    }
    return drawn;
  }

  async #trialsOf(setting: Setting, words: readonly string[]): Promise<Trial[]> {
    if (!this.#trials.has(setting)) {
      const { scene, prepared } = await this.#newScene(setting);
      await scene.setUp();
      const trials = this.#targetsIn(scene, prepared)
        .filter(({ target }) => setting.shape === 'single' || setting.isVoter === concernsQuorum(target))
        .flatMap(({ target, paths }) =>
          FAULTS.map(fault => ({ ...setting, target, fault })).filter(
            trial => this.#plan(trial, paths, { scene, prepared }).damages.length > 0,
          ),
        );
      this.#trials.set(setting, trials);
    }
    return this.#trials
      .get(setting)!
      .filter(trial => words.every(word => nameOf(trial).split('/').includes(word)));
  }

  async #newScene(setting: Setting): Promise<Stage> {
    const layout = layoutOf(setting);
    if (!this.#prepared.has(layout)) this.#prepared.set(layout, prepareDisks(layout));
    const prepared = await this.#prepared.get(layout)!;
    return { scene: new TrialScene(setting, prepared), prepared };
  }

  /** A file that only a stopped node has in its log directory can come back as an older copy. */
  #targetsIn({ cluster }: TrialScene, { olderDisks }: PreparedDisks): FoundTarget[] {
    const { listedName } = this.#options;
    const present = findTargets(cluster.victim.disk, listedName);
    const gone = findTargets(olderDisks.at(-1)!, listedName).filter(
      ({ target }) => target.place === 'root' && !present.some(each => each.target.name === target.name),
    );
    return [...present, ...gone];
  }

  #plan(
    trial: Trial,
    paths: readonly string[],
    { scene, prepared }: Stage,
  ): { damages: Damage[]; random: SeededRandom } {
    const { seed, topic } = this.#options;
    const random = new SeededRandom(seed * 2 ** 32 + crc32c(Buffer.from(nameOf(trial))));
    const { olderDisks } = prepared;
    const where = { disk: scene.cluster.victim.disk, olderDisks, random };
    const damages = paths
      .flatMap(path => planDamage(trial.fault, path, where) ?? [])
      .filter(
        ({ path }) => topic === undefined || trial.target.place !== 'partition' || topicAt(path) === topic,
      );
    return { damages, random };
  }

  run(trial: Trial): Promise<Outcome> {
    return this.#judge(trial, stage => {
      const key = JSON.stringify(trial.target);
      const { paths } = this.#targetsIn(stage.scene, stage.prepared).find(
        each => JSON.stringify(each.target) === key,
      )!;
      return { ...this.#plan(trial, paths, stage), refusal: REFUSALS.find(({ applies }) => applies(trial)) };
    });
  }

  /**
   * Runs the steps and the verdict of a setting without any damage.
   * @param plant may harm the cluster at the moment of the damage, to show that the verdict notices
   */
  runControl(setting: Setting, plant?: (cluster: SampleCluster) => void): Promise<Outcome> {
    return this.#judge(setting, ({ scene }) => {
      plant?.(scene.cluster);
      return { damages: [], random: new SeededRandom(this.#options.seed), refusal: undefined };
    });
  }

  async #judge(setting: Setting, planOf: (stage: Stage) => TrialPlan): Promise<Outcome> {
    const stage = await this.#newScene(setting);
    const { scene } = stage;
    const { world } = scene.cluster;
    const rejected = (error: unknown) => world.fail('A rejected promise was not handled', error);
    process.on('unhandledRejection', rejected);
    world.time.afterEvent = () => {
      if (world.time.executedCount === MAX_EVENTS)
        world.fail(`The nodes are still busy after ${MAX_EVENTS} events`);
    };
    let violation: string | undefined;
    try {
      await scene.setUp();
      await new (setting.shape === 'single' ? SingleTrial : ReplicatedTrial)(scene, planOf(stage)).run();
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

interface Stage {
  readonly scene: TrialScene;
  readonly prepared: PreparedDisks;
}

/** The victim is a voter in the trials of these files. Other trials are cheaper with a single controller. */
function concernsQuorum({ name, place }: Target): boolean {
  return place === 'metadata' || name === 'meta.properties';
}

function settingsFor(words: readonly string[]): Setting[] {
  const fits = (all: readonly string[], own: string) =>
    words.every(word => word === own || !all.includes(word));
  return SETTINGS.filter(({ shape, timing }) => fits(SHAPES, shape) && fits(TIMINGS, timing));
}
