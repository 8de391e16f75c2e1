import type { SeededRandom } from '../seeded_random.ts';
import { SimulatedClock } from '../simulated_clock.ts';
import type { SimulatedDisk } from '../simulated_disk.ts';
import { SimulatedFile } from '../simulated_file.ts';
import type { SimulatedMount } from '../simulated_mount.ts';
import { type Entry, SimulatedDirectory } from '../simulated_namespace.ts';
import { boundariesOf, drawFlips, pick } from './file_formats.ts';
import type { Fault } from './trial.ts';

/** Only `.reserve` is larger, and its content means nothing. */
const MAX_READ_BYTES = 65_536;

/** A fault of one file or folder. Files change in place, so a process that has them open sees the change. */
export interface Damage {
  readonly path: string;
  readonly text: string;
  readonly apply: (mount: SimulatedMount) => void;
}

interface Scene {
  readonly disk: SimulatedDisk;
  /** Earlier states of the disk, oldest first. */
  readonly olderDisks: readonly SimulatedDisk[];
  readonly random: SeededRandom;
}

/** @returns undefined if the fault would not change what is at this path */
export function planDamage(fault: Fault, path: string, scene: Scene): Damage | undefined {
  const entry = scene.disk.namespace.find(path);
  if (fault === 'older') return olderCopy(path, entry, scene);
  if (entry === undefined) return undefined;
  if (fault === 'removed') return { path, text: 'removed', apply: mount => put(mount, path, undefined) };
  if (entry instanceof SimulatedFile) return changeBytes(fault, { path, file: entry }, scene.random);
  if (fault !== 'emptied') return undefined;
  return { path, text: 'emptied', apply: mount => put(mount, path, new SimulatedDirectory(0)) };
}

/** The damage that takes a file or folder back to its present state. */
export function planUndo(path: string, disk: SimulatedDisk): Damage {
  const entry = disk.copy().namespace.find(path);
  return { path, text: 'restored', apply: mount => put(mount, path, entry) };
}

export function planReplacement(path: string, file: SimulatedFile): Damage {
  const copy = file.copy();
  return { path, text: 'replaced by another file', apply: mount => put(mount, path, copy) };
}

/** Acts as another program on the machine. */
export function inflict(disk: SimulatedDisk, damages: readonly Damage[]): void {
  const mount = disk.mount(new SimulatedClock(disk.time));
  for (const { apply } of damages) apply(mount);
  mount.kill();
}

function changeBytes(
  fault: Fault,
  { path, file }: { readonly path: string; readonly file: SimulatedFile },
  random: SeededRandom,
): Damage | undefined {
  const bytes = file.read(0, MAX_READ_BYTES);
  if (fault === 'flipped' || fault === 'flipped-header') {
    const flips = drawFlips(path, bytes, { inHeader: fault === 'flipped-header', random });
    const text = `flipped ${flips.map(({ bit, position }) => `bit ${bit} of byte ${position}`).join(', ')}`;
    const apply = () => {
      for (const { bit, position } of flips) file.flipBit(position, bit);
    };
    return flips.length === 0 ? undefined : { path, text, apply };
  }
  const boundaries = boundariesOf(path, bytes);
  const middle = [bytes.length >> 1, (bytes.length >> 1) - 1].find(at => at > 0 && !boundaries.includes(at));
  const sizeBytes = fault === 'emptied' ? 0 : fault === 'cut' ? middle : pick(boundaries, random);
  if (sizeBytes === undefined || bytes.length === 0) return undefined;
  const apply = (mount: SimulatedMount) => mount.open(path, 'write').truncate(sizeBytes);
  return { path, text: `cut from ${file.sizeBytes} to ${sizeBytes} bytes`, apply };
}

function olderCopy(
  path: string,
  entry: Entry | undefined,
  { olderDisks, random }: Scene,
): Damage | undefined {
  const versions = new Map<string, Entry>();
  for (const disk of olderDisks) {
    const older = disk.namespace.find(path);
    if (older !== undefined) versions.set(contentOf(older), older);
  }
  versions.delete('');
  if (entry !== undefined) versions.delete(contentOf(entry));
  const older = pick([...versions.values()], random);
  return older && { path, text: 'replaced by an older copy', apply: mount => put(mount, path, older) };
}

function contentOf(entry: Entry): string {
  if (entry instanceof SimulatedFile) return entry.read(0, MAX_READ_BYTES).toString('latin1');
  return Array.from(entry.entries, ([name, below]) => `${name} ${contentOf(below)}`).join();
}

/** Makes the path a copy of the entry. */
function put(mount: SimulatedMount, path: string, entry: Entry | undefined): void {
  if (entry instanceof SimulatedFile) {
    const file = mount.open(path, 'create');
    file.truncate(0);
    file.write(0, [entry.read(0, entry.sizeBytes)]);
    return;
  }
  if (mount.isDirectory(path)) mount.removeDirectory(path);
  else mount.remove(path);
  if (entry === undefined) return;
  mount.makeDirectory(path);
  for (const [name, below] of entry.entries) put(mount, `${path}/${name}`, below);
}
