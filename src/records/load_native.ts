import { createRequire } from 'node:module';

type NativeModuleName = '@node-rs/crc32' | 'snappy';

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
