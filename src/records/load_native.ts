import { createRequire } from 'node:module';

type NativeModuleName =
  | '@node-rs/crc32'
  | 'crc32c-sse42'
  | 'snappy'
  | 'lz4-napi'
  | `@koromix/koffi-linux-${'x64' | 'arm64'}`;

/**
 * Loads a module with a prebuilt binary; undefined if there is none for this system. Modules take tens of milliseconds
 * and megabytes to load, so those that may not be needed are loaded when they are first used.
 */
export function loadNative<Module>(name: NativeModuleName): Module | undefined {
  try {
    return createRequire(import.meta.filename)(name) as Module;
  } catch {
    return undefined;
  }
}

/** A function of a library in C. `async` calls it on Node's thread pool. */
export interface NativeFunction {
  (...parameters: unknown[]): number;
  async(...parameters: [...unknown[], (error: Error | null, result: number) => void]): void;
}

export interface NativeLibrary {
  /** @param declaration as in C */
  func(declaration: string): NativeFunction;
}

/** The part of Koffi's binary that is used. It has no types. */
interface Koffi {
  /** @param name null for the functions that the process has already */
  load(name: string | null): NativeLibrary;
  address(buffer: Buffer): bigint;
}

/** Loads the binary that calls libraries of Linux. Undefined on other systems, and if no binary fits. */
export function loadKoffi(): Koffi | undefined {
  return loadNative('@koromix/koffi-linux-x64') ?? loadNative('@koromix/koffi-linux-arm64');
}

/** Loads a library of Linux. Undefined if the system lacks it, or it can't be called. */
export function loadLibrary(name: string): NativeLibrary | undefined {
  try {
    return loadKoffi()?.load(name);
  } catch {
    return undefined;
  }
}
