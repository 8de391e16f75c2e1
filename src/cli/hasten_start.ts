import process from 'node:process';
import v8 from 'node:v8';

/** The modules of Node that each node loads until it is ready. */
const NEEDED = ['crypto', 'dns', 'net', 'os', 'perf_hooks', 'vm', 'zlib'] as const;

/** V8's compilers for code that runs often. In a short start they take longer than they save. */
const COMPILERS = ['sparkplug', 'turbofan'] as const;
const SHORT_START_MS = 200;

/** Sets V8's flags for a process that becomes a node. Compiled code is kept for these flags. */
export function hastenStart(): void {
  // After a change of flags, V8 compiles Node's own modules from their source.
  for (const name of NEEDED) process.getBuiltinModule(name);
  // Objects that a start makes stay, so collections of young objects free nothing: fewer are enough.
  v8.setFlagsFromString('--semi-space-growth-factor=4');
  allowCompilers(false);
}

/** Lets V8 compile code that runs often, if the node still starts after a moment. Call it when the code is loaded. */
export function compileLater(): void {
  setTimeout(() => allowCompilers(true), SHORT_START_MS).unref();
}

/** Does something with the flags that {@link hastenStart} set. */
export function withFlagsOfStart(work: () => void): void {
  allowCompilers(false);
  work();
  allowCompilers(true);
}

function allowCompilers(areAllowed: boolean): void {
  for (const name of COMPILERS) v8.setFlagsFromString(areAllowed ? `--${name}` : `--no-${name}`);
}
