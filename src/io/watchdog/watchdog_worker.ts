/* The thread of `watchdog.ts`. It loads all that it needs at its start, and then uses neither a disk nor the thread pool. */
import fs from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { LOOKS, Slot, type WatchdogData } from './shared_state.ts';
import { SocketCloser } from './socket_closer.ts';

/** New connections to a blocked node are closed this often. */
const TURN_AWAY_MS = 50;

const { state, blockingCalls, intervalMs } = workerData as WatchdogData;
const closer = new SocketCloser(state.subarray(Slot.ports));

/** Whether the main thread is in a disk call or computes. In a debugger's pause it sleeps outside of such calls. */
function isStuck(): boolean {
  if (Atomics.load(blockingCalls, 0) > 0) return true;
  const stat = fs.readFileSync('/proc/self/stat', 'latin1');
  return ['D', 'R'].includes(stat.charAt(stat.lastIndexOf(')') + 2));
}

/** Returns when the event loop has run after this beat, or is not stuck. */
function watch(beat: number): void {
  const isBlocked = () => Atomics.load(state, Slot.beat) === beat;
  for (let look = 0; look < LOOKS; look++) {
    Atomics.wait(state, Slot.beat, beat, intervalMs);
    if (!isBlocked() || Atomics.load(state, Slot.isArmed) === 0 || !isStuck()) return;
  }
  const { count, listeners } = closer.shutDownAll(isBlocked);
  Atomics.add(state, Slot.closed, count);
  while (isBlocked()) {
    for (const listener of listeners) closer.turnAway(listener, isBlocked);
    Atomics.wait(state, Slot.beat, beat, TURN_AWAY_MS);
  }
}

parentPort?.postMessage('ready');
for (;;) {
  try {
    watch(Atomics.load(state, Slot.beat));
  } catch (error) {
    // Without a free descriptor, /proc can't be read until the next try.
    if (!['EMFILE', 'ENFILE'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}
