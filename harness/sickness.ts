/* Sick disks, wrong clocks and flipped bits for real processes. */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from './children.ts';
import { MissingTool } from './toolchain.ts';

export const FOREVER_MS = 2 ** 31 - 1;
export const YEAR_SECONDS = 365 * 86_400;

export interface Symptoms {
  /** The additional time of each fsync. */
  readonly fsyncMs?: number;
  /** Whether writes to files block, as on a frozen file system. */
  readonly isFrozen?: boolean;
  readonly clockAheadSeconds?: number;
}

/** The symptoms of one node, which sickness.c makes. They outlast restarts. */
export class Sickness {
  readonly #library: string;
  readonly #file: string;

  /** @throws {MissingTool} */
  constructor(folder: string, id: number) {
    this.#library = join(folder, 'sickness.so');
    this.#file = join(folder, `${id}.sickness`);
    if (!existsSync(this.#file)) writeFileSync(this.#file, new Int32Array(3));
    if (existsSync(this.#library)) return;
    const source = join(import.meta.dirname, 'sickness.c');
    const compiled = spawnSync('cc', [
      '-O2',
      '-Wall',
      '-Werror',
      '-shared',
      '-fPIC',
      '-o',
      this.#library,
      source,
      '-ldl',
    ]);
    if (compiled.error !== undefined) throw new MissingTool('cc is missing: install a C compiler');
    if (compiled.status !== 0) throw new Error(`Cannot compile ${source}: ${compiled.stderr}`);
  }

  /** The command with the library loaded. io_uring would bypass it. */
  around(command: Command): Command {
    return {
      ...command,
      env: { ...command.env, LD_PRELOAD: this.#library, CHAOS_SICKNESS: this.#file, UV_USE_IO_URING: '0' },
    };
  }

  /** Replaces the symptoms; `{}` heals. The file is mapped, so it must not be truncated. */
  set({ fsyncMs = 0, isFrozen = false, clockAheadSeconds = 0 }: Symptoms): void {
    writeFileSync(this.#file, Int32Array.of(fsyncMs, Number(isFrozen), clockAheadSeconds), { flag: 'r+' });
  }
}

/**
 * Flips a bit in the last segment of the metadata log of a node that is down.
 * @param share the position in the file, from 0 to below 1
 */
export function flipMetadataBit(dataFolder: string, share: number): void {
  const folder = join(dataFolder, '__cluster_metadata-0');
  const segment = join(
    folder,
    readdirSync(folder)
      .filter(name => name.endsWith('.log'))
      .sort()
      .at(-1)!,
  );
  const bytes = readFileSync(segment);
  bytes[Math.floor(bytes.length * share)]! ^= 1;
  writeFileSync(segment, bytes);
}
