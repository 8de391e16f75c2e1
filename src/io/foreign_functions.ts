/* Functions of the C library, called through Koffi. Only 64-bit Linux has them: other systems have other parameters. */
import { createRequire } from 'node:module';
import process from 'node:process';
import type { Logger } from '../model/ports.ts';

export interface ForeignFunction {
  (...parameters: unknown[]): number;
  /** Calls the function on Node's thread pool. Throws if 256 such calls are unfinished. */
  async(...parameters: [...unknown[], (error: Error | null, result: number) => void]): void;
}

/** The part of Koffi's binary that is used. It has no types. */
interface Koffi {
  /** @param name null for the functions that the process has already */
  load(name: null): { func(declaration: string): ForeignFunction };
  address(buffer: Buffer): bigint;
}

interface Declaration {
  /** The prototype, as in C. */
  readonly prototype: string;
  /** The effect on a node if the function is missing. */
  readonly without: string;
}

const BINARIES: Readonly<Record<string, string>> = {
  'linux x64': '@koromix/koffi-linux-x64',
  'linux arm64': '@koromix/koffi-linux-arm64',
};

/** Loads Koffi's binary, which takes 10 ms. Throws if there is none for this system. */
export function loadKoffi(): Koffi {
  const system = `${process.platform} ${process.arch}`;
  const name = BINARIES[system];
  if (name === undefined) throw new Error(`they need Linux on x64 or arm64, and this is ${system}`);
  return createRequire(import.meta.filename)(name) as Koffi;
}

/** Looks up each function by itself, and logs those that the C library lacks, as older versions of musl do. */
export function bindFunctions<Name extends string>(
  koffi: Koffi,
  declarations: Readonly<Record<Name, Declaration>>,
  logger: Pick<Logger, 'warn'> | undefined,
): Partial<Record<Name, ForeignFunction>> {
  const library = koffi.load(null);
  const functions: Partial<Record<Name, ForeignFunction>> = {};
  for (const [name, { prototype, without }] of Object.entries<Declaration>(declarations)) {
    try {
      functions[name as Name] = library.func(prototype);
    } catch (error) {
      logger?.warn('A system call is not available', {
        call: name,
        effect: without,
        reason: (error as Error).message,
      });
    }
  }
  return functions;
}

/**
 * Calls a function on the thread pool. The caller must hold a thread of `thread_pool.ts`, which bounds these calls.
 * @returns -1 if the function is missing or can't be called, as after an error of its own
 */
export function callInThread(
  call: ForeignFunction | undefined,
  parameters: readonly unknown[],
): Promise<number> {
  return new Promise(resolve => {
    try {
      if (call === undefined) resolve(-1);
      else call.async(...parameters, (error, result) => resolve(error === null ? result : -1));
    } catch {
      resolve(-1);
    }
  });
}
