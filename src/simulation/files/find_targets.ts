import type { SimulatedDisk } from '../simulated_disk.ts';
import { SimulatedDirectory } from '../simulated_namespace.ts';
import type { ListedName, Target } from './trial.ts';

export const LOG_DIRECTORY = '/data';
const METADATA_FOLDER = '__cluster_metadata-0';
const OFFSET_DIGITS = 20;
/** These files go by the position of their segment, since not every segment has all of them. */
const OF_SEGMENT = /^\d{20}\.(log|index|timeindex|txnindex)$/;
const WITH_POSITION = /^\d{20}(-\d+)?\.[a-z]+$/;

/** A kind of file, with one such file in each folder that has any. */
export interface FoundTarget {
  readonly target: Target;
  readonly paths: string[];
}

/** Lists everything in the log directory of a disk. */
export function findTargets(disk: SimulatedDisk, listedName: ListedName): FoundTarget[] {
  const found = new Map<string, FoundTarget>();
  const visit = (path: string, folder: SimulatedDirectory, outer: Target['place'] | undefined): void => {
    const names = [...folder.entries.keys()].sort();
    const taken = new Set<string>();
    for (const name of names) {
      const entry = folder.entries.get(name)!;
      const isFolder = entry instanceof SimulatedDirectory;
      const place = outer ?? (isFolder ? placeOf(name) : 'root');
      if (isFolder) visit(`${path}/${name}`, entry, place);
      for (const position of positionsOf(name, names)) {
        const target = { place, name: listedName(name), isFolder, ...(position && { position }) };
        const key = JSON.stringify(target);
        // A folder may have many files of a kind without positions, such as deleted ones.
        if (!isFolder && taken.has(key)) continue;
        taken.add(key);
        const paths = found.get(key)?.paths ?? [];
        found.set(key, { target, paths: [...paths, `${path}/${name}`] });
      }
    }
  };
  visit(LOG_DIRECTORY, disk.namespace.find(LOG_DIRECTORY) as SimulatedDirectory, undefined);
  return [...found.values()];
}

function placeOf(folder: string): Target['place'] {
  if (folder === METADATA_FOLDER) return 'metadata';
  return /-\d+$/.test(folder) ? 'partition' : 'aside';
}

/** @returns none for a file that is neither the first, the middle nor the last of its kind */
function positionsOf(name: string, names: readonly string[]): Target['position'][] {
  if (!WITH_POSITION.test(name)) return [undefined];
  const suffix = OF_SEGMENT.test(name) ? '.log' : name.slice(name.indexOf('.'));
  const offsets = names
    .filter(each => WITH_POSITION.test(each) && each.endsWith(suffix))
    .map(each => each.slice(0, OFFSET_DIGITS));
  const at = offsets.indexOf(name.slice(0, OFFSET_DIGITS));
  if (at === offsets.length - 1) return ['active'];
  if (at === 0) return ['first'];
  return at === offsets.length >> 1 ? ['middle'] : [];
}

export const folderOf = (topic: string): string => `${LOG_DIRECTORY}/${topic}-0`;

/** The topic of a path in a partition's folder. */
export function topicAt(path: string): string | undefined {
  return /^\/data\/([^/]+)-\d+(\/|$)/.exec(path)?.[1];
}
