import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import v8 from 'node:v8';
import { crc32 } from 'node:zlib';
import { makeFolder } from '../io/make_folder.ts';

/** Compiled code is kept for so many combinations of a release, a version of Node and its flags. */
const MAX_FILES = 8;
/** A file ends with the CRC-32 of its code. V8 does not check code, and crashes on damage. */
const CHECKSUM_BYTES = 4;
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
 * The code that V8 has compiled from one source. Each source, version of Node and set of V8 flags has its own file. A file
 * counts as missing if it is damaged, or if another user could have written it.
 */
export class CodeCache {
  readonly #folder: string;
  readonly #file: string;

  constructor(folder: string, source: Buffer) {
    this.#folder = folder;
    const key = [source.length, crc32(source), v8.cachedDataVersionTag()].map(part => part.toString(16));
    this.#file = path.join(folder, `${process.arch}-${process.version}-${key.join('-')}.code`);
  }

  read(): Buffer | undefined {
    const bytes = readOwnFile(this.#file);
    if (bytes === undefined || bytes.length <= CHECKSUM_BYTES) return undefined;
    const code = bytes.subarray(0, -CHECKSUM_BYTES);
    return checksumOf(code).equals(bytes.subarray(-CHECKSUM_BYTES)) ? code : undefined;
  }

  /** Writes the code, unless the folder cannot be written. */
  write(code: Buffer): void {
    const part = `${this.#file}.${process.pid}`;
    try {
      makeFolder(this.#folder, { mode: 0o700 });
      fs.writeFileSync(part, Buffer.concat([code, checksumOf(code)]), { mode: 0o600 });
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

function checksumOf(code: Buffer): Buffer {
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeUInt32BE(crc32(code));
  return checksum;
}

function readOwnFile(file: string): Buffer | undefined {
  let descriptor: number | undefined;
  try {
    descriptor = fs.openSync(file, 'r');
    return isOwn(fs.fstatSync(descriptor)) ? fs.readFileSync(descriptor) : undefined;
  } catch {
    return undefined;
  } finally {
    if (descriptor !== undefined) fs.closeSync(descriptor);
  }
}

function isOwn({ mode, uid }: fs.Stats): boolean {
  const user = process.getuid?.();
  return user === undefined || (uid === user && (mode & OTHERS_WRITE) === 0);
}
