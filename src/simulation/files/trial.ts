import { crc32c } from '../../records/crc32c.ts';

/*
 * A trial of the file sweep damages one kind of file on one disk, that of the victim, in every folder that has such a file.
 * Its name says everything else: `last/kill/partition/.log/middle/removed`. Other trials do what people do with
 * files: `single/stop/action/two-passes/instant/compacted`.
 */

export const SHAPES = [
  /** The victim leads, stops after all other brokers, and starts before them. */
  'last',
  /** The victim leads, restarts while the others run, and is elected again as the preferred leader. */
  'preferred',
  /** The victim follows, and restarts while the others run. */
  'follower',
  /** The victim is the only node. */
  'single',
] as const;

export const TIMINGS = [
  /** The damage happens after a clean stop. */
  'stop',
  'kill',
  /** The damage happens under the running process, which restarts later. */
  'running',
] as const;

export const FAULTS = [
  'removed',
  'emptied',
  /** Truncated inside of a batch, an entry or a line. */
  'cut',
  /** Truncated between two of them. */
  'cut-between',
  /** One bit of the content. */
  'flipped',
  /** One bit of a batch outside of its checksum, or of the versions, counts and keys in a text. */
  'flipped-header',
  /** Replaced by an older copy. */
  'older',
] as const;

export type Action =
  /** The directory of the running node is copied file by file. A folder is copied again if one of its segments was deleted meanwhile. */
  | 'live-copy'
  /** The same, but such a folder stays torn. */
  | 'torn-copy'
  /** After a clean stop it is copied again over the first copy, as by rsync without `--delete`. */
  | 'two-passes'
  /** `cp -r data/* new/` */
  | 'no-dotfiles'
  /** The folders of all but the internal topics are replaced by older copies. */
  | 'older-folder'
  /** The oldest segment of a topic is removed with its indexes. */
  | 'freed-space';

/** The event between the writes during an action: none, a compaction, or a topic is deleted and created again. */
export const INTERLUDES = ['plain', 'compacted', 'recreated'] as const;

/** Only actions have the shape `all`, in which each of three nodes is a victim, and the timing `power-cut`. */
export const ALL_SHAPES = [...SHAPES, 'all'] as const;
export const ALL_TIMINGS = [...TIMINGS, 'power-cut'] as const;

type Shape = (typeof ALL_SHAPES)[number];
type Timing = (typeof ALL_TIMINGS)[number];
export type Interlude = (typeof INTERLUDES)[number];
export type Fault = (typeof FAULTS)[number];

/** The cluster of a trial, and the moment of its damage. */
export interface Setting {
  readonly shape: Shape;
  readonly timing: Timing;
  /** Whether the victim is also a controller. */
  readonly isVoter: boolean;
  /** For a second fault: the listed name that the first one has left, and that is damaged now. */
  readonly leftover?: string;
}

/** A kind of file or folder. */
export interface Target {
  /** `aside` stands for the folders of partitions with a suffix, such as those in the trash. */
  readonly place: 'root' | 'metadata' | 'partition' | 'aside';
  /** As in the list of file names: `*.log`. */
  readonly name: string;
  readonly isFolder: boolean;
  /** For files that are named by an offset. */
  readonly position?: 'first' | 'middle' | 'active';
}

export interface FileTrial extends Setting {
  readonly target: Target;
  readonly fault: Fault;
}

export interface ActionTrial extends Setting {
  readonly action: Action;
  readonly variant: string | undefined;
  readonly interlude: Interlude;
}

export type Trial = FileTrial | ActionTrial;

/** The entry in the list of file names for a name on a disk; the name itself if there is none. */
export type ListedName = (name: string) => string;

/** The words need no quotes in a shell. */
export function nameOf(trial: Trial): string {
  return [trial.shape, trial.timing, ...kindOf(trial)].join('/');
}

function kindOf(trial: Trial): string[] {
  if ('action' in trial) return ['action', trial.action, trial.variant ?? [], trial.interlude].flat();
  const { fault, leftover, target } = trial;
  const { place, name, isFolder, position = [] } = target;
  if (leftover !== undefined)
    return ['second', wordFor(leftover), name === leftover ? [] : wordFor(name), position, fault].flat();
  return [place, isFolder && place !== 'aside' ? 'folder' : wordFor(name), position, fault].flat();
}

const wordFor = (listedName: string) => listedName.replace(/^\*-?|-$/g, '');

/** Divides the trials. With three shards, each has every file and fault once in each shape, at three different moments. */
export function shardOf(trial: Trial, count: number): number {
  const kind = crc32c(Buffer.from(kindOf(trial).join()));
  return (kind + ALL_SHAPES.indexOf(trial.shape) + ALL_TIMINGS.indexOf(trial.timing)) % count;
}
