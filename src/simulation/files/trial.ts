import { crc32c } from '../../records/crc32c.ts';

/*
 * A trial of the file sweep damages one kind of file on one disk, that of the victim, in every folder that has such a file.
 * Its name says everything else: `last/kill/partition/.log/middle/removed`.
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

type Shape = (typeof SHAPES)[number];
type Timing = (typeof TIMINGS)[number];
export type Fault = (typeof FAULTS)[number];

/** The cluster of a trial, and the moment of its damage. */
export interface Setting {
  readonly shape: Shape;
  readonly timing: Timing;
  /** Whether the victim is also a controller. */
  readonly isVoter: boolean;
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

export interface Trial extends Setting {
  readonly target: Target;
  readonly fault: Fault;
}

/** The entry in the list of file names for a name on a disk; the name itself if there is none. */
export type ListedName = (name: string) => string;

/** The words need no quotes in a shell. */
export function nameOf({ shape, timing, target, fault }: Trial): string {
  const { place, name, isFolder, position } = target;
  const isPlace = isFolder && place !== 'aside';
  const file = isPlace ? 'folder' : name.replace(/^\*-?|-$/g, '');
  return [shape, timing, place, file, position ?? [], fault].flat().join('/');
}

/** Divides the trials. With three shards, each has every file and fault once in each shape, at three different moments. */
export function shardOf({ shape, timing, target, fault }: Trial, count: number): number {
  const kind = crc32c(Buffer.from(JSON.stringify([target, fault])));
  return (kind + SHAPES.indexOf(shape) + TIMINGS.indexOf(timing)) % count;
}
