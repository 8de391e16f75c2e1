import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import v8 from 'node:v8';
import { makeFolder } from '../io/make_folder.ts';

/** Compiled code is kept for so many combinations of a release, a version of Node and its flags. */
const MAX_FILES = 8;
/** A source ends with a comment that has its digest. The file of its code ends with the same bytes. */
const STAMP_BYTES = 32;
/** Nobody but the owner may write what will be executed. */
const OTHERS_WRITE = 0o022;

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Returns the folder for compiled code: systemd's `CACHE_DIRECTORY`, or the cache folder of the user (XDG). Undefined if
 * neither is known, or if `NODE_DISABLE_COMPILE_CACHE` is set, as for Node's own cache.
 */
export function codeFolder(environment: Environment): string | undefined {
  const { CACHE_DIRECTORY: ofUnit, XDG_CACHE_HOME: ofUser, HOME: home } = environment;
  if (environment['NODE_DISABLE_COMPILE_CACHE']) return undefined;
  if (ofUnit) return ofUnit.split(':')[0];
  if (ofUser && path.isAbsolute(ofUser)) return path.join(ofUser, 'odradek');
  return home && path.isAbsolute(home) ? path.join(home, '.cache', 'odradek') : undefined;
}

/**
 * The code that V8 has compiled from one source. Versions of Node and flags of V8 have files of their own. A file counts
 * as missing if it is cut short, if it belongs to another source, or if another user could have written it. V8 finds
 * other damage by its own checksum.
 */
export class CodeCache {
  readonly #folder: string;
  readonly #file: string;
  #stamp = Buffer.alloc(0);

  /** @param source its time tells of changes after the build, in whole seconds as in the layers of container images */
  constructor(folder: string, { mtimeMs, size }: Pick<fs.Stats, 'mtimeMs' | 'size'>) {
    this.#folder = folder;
    const parts = [size, Math.floor(mtimeMs / 1_000), v8.cachedDataVersionTag()].map(part =>
      part.toString(16),
    );
    this.#file = path.join(folder, `${process.arch}-${parts.join('-')}.code`);
  }

  /** Begins to read the code before the source is there. */
  async read(source: Promise<Buffer>): Promise<Buffer | undefined> {
    const reading = readInThread(this.#file, isOwn).catch(() => undefined);
    this.#stamp = Buffer.from((await source).subarray(-STAMP_BYTES));
    const bytes = await reading;
    const end = (bytes?.length ?? 0) - this.#stamp.length;
    if (bytes === undefined || end <= 0) return undefined;
    // The stamp is at the end, because V8 copies code that does not begin at the begin of its memory.
    return this.#stamp.equals(bytes.subarray(end)) ? bytes.subarray(0, end) : undefined;
  }

  /** Writes the code of the source that {@link read} has seen, unless the folder cannot be written. */
  write(code: Buffer): void {
    const part = `${this.#file}.${process.pid}`;
    try {
      makeFolder(this.#folder, { mode: 0o700 });
      fs.writeFileSync(part, Buffer.concat([code, this.#stamp]), { mode: 0o600 });
      fs.renameSync(part, this.#file);
      this.#removeOldest();
    } catch {
      fs.rm(part, { force: true }, () => {});
    }
  }

  #removeOldest(): void {
    const files = fs
      .readdirSync(this.#folder)
      .filter(name => name.includes('.code'))
      .map(name => path.join(this.#folder, name))
      .map(file => ({ file, timeMs: fs.statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0 }))
      .sort((a, b) => b.timeMs - a.timeMs);
    for (const { file } of files.slice(MAX_FILES)) fs.rmSync(file, { force: true });
  }
}

/** Reads a file in one of Node's threads, while this thread does something else. @param isFit whether to read the file */
export async function readInThread(file: string, isFit = (_: fs.Stats) => true): Promise<Buffer> {
  const descriptor = fs.openSync(file, 'r');
  try {
    const stats = fs.fstatSync(descriptor);
    if (!isFit(stats)) throw new Error(`${file} is not to be read`);
    const bytes = Buffer.allocUnsafeSlow(stats.size);
    const count = await new Promise((resolve, reject) => {
      fs.read(descriptor, bytes, 0, stats.size, 0, (error, read) => (error ? reject(error) : resolve(read)));
    });
    if (count !== stats.size) throw new Error(`${file} changes`);
    return bytes;
  } finally {
    fs.closeSync(descriptor);
  }
}

function isOwn({ mode, uid }: fs.Stats): boolean {
  const user = process.getuid?.();
  return user === undefined || (uid === user && (mode & OTHERS_WRITE) === 0);
}
