import process from 'node:process';
import v8 from 'node:v8';

/** The modules of Node that each node loads until it is ready. */
const NEEDED = ['crypto', 'net', 'os', 'perf_hooks', 'vm'] as const;

/** V8's compilers for code that runs often. In a short start they take longer than they save. */
const COMPILERS = ['sparkplug', 'turbofan'] as const;
const SHORT_START_MS = 200;
/** With this flag V8 gives compiled code a checksum, and refuses damaged code. */
const CHECKSUM = 'verify-snapshot-checksum';

/** Sets V8's flags for a process that becomes a node. Compiled code is kept for these flags. */
export function hastenStart(): void {
  // After a change of flags, V8 compiles Node's own modules from their source.
  for (const name of NEEDED) process.getBuiltinModule(name);
  // Objects that a start makes stay, so collections of young objects free nothing: fewer are enough.
  v8.setFlagsFromString('--semi-space-growth-factor=4');
  setStarting(true);
}

/** Lets V8 compile code that runs often, if the node still starts after a moment. Call it when the code is loaded. */
export function compileLater(): void {
  setTimeout(() => setStarting(false), SHORT_START_MS).unref();
}

/** Does something with the flags that {@link hastenStart} set. */
export function withFlagsOfStart(work: () => void): void {
  setStarting(true);
  work();
  setStarting(false);
}

function setStarting(isStarting: boolean): void {
  for (const name of COMPILERS) v8.setFlagsFromString(isStarting ? `--no-${name}` : `--${name}`);
  v8.setFlagsFromString(isStarting ? `--${CHECKSUM}` : `--no-${CHECKSUM}`);
}
