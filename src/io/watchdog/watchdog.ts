import { createRequire } from 'node:module';
import path from 'node:path';
import process from 'node:process';
import { Worker } from 'node:worker_threads';
import type { Logger } from '../../model/ports.ts';
import { openBlockingCalls } from '../blocked_time.ts';
import { LOOKS, MAX_WATCHED_PORTS, Slot, type WatchdogData } from './shared_state.ts';

/** The thread's program in the built package, next to the chunk that contains this file. */
const PROGRAM = path.join(import.meta.dirname, 'watchdog_worker.js');

interface WatchdogOptions {
  readonly logger: Logger;
  /** The time for which the event loop may be blocked. */
  readonly timeoutMs: number;
  /** The ports of the listeners; none while clients have no other node to go to. */
  readonly ports: () => readonly number[];
  readonly program?: URL;
}

/**
 * Closes the connections of a node whose event loop is blocked, as by a write to a frozen file system. The system would
 * keep them open and accept new ones, and clients would wait for their request timeout although other nodes have taken over.
 *
 * A timer gives signs of life to a thread, which starts when it is first needed. The thread counts its own looks and
 * reads no clock, so a pause of the whole process (sleep, SIGSTOP, a native debugger) is one look, however long it was.
 * It does nothing while Node's inspector is open. Linux only.
 */
export function startWatchdog({ logger, ports, program, timeoutMs }: WatchdogOptions): void {
  if (process.platform !== 'linux') return;
  const state = new Int32Array(
    new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT * (Slot.ports + MAX_WATCHED_PORTS)),
  );
  const data: WatchdogData = { state, blockingCalls: openBlockingCalls, intervalMs: timeoutMs / LOOKS };
  let hasThread = false;
  const beat = (): void => {
    Atomics.add(state, Slot.beat, 1);
    const watched = ports().slice(0, MAX_WATCHED_PORTS);
    state.fill(0, Slot.ports + watched.length).set(watched, Slot.ports);
    const isArmed = watched.length > 0 && !isInspected();
    Atomics.store(state, Slot.isArmed, isArmed ? 1 : 0);
    if (isArmed && !hasThread) startThread(program ?? PROGRAM, data, logger);
    hasThread ||= isArmed;
    const connections = Atomics.exchange(state, Slot.closed, 0);
    if (connections === 0) return;
    logger.warn(
      'Connections were closed while this node was blocked, so that clients could move on. Check for a frozen or hanging disk',
      { connections },
    );
  };
  setInterval(beat, data.intervalMs).unref();
}

function startThread(program: URL | string, workerData: WatchdogData, logger: Logger): void {
  const failed = ({ message }: Error) =>
    logger.warn('The watchdog does not run: if this node is blocked, its clients wait for their timeouts', {
      reason: message.split('\n')[0],
    });
  // Without the process's options and environment, the thread loads no agents of --require or NODE_OPTIONS.
  const options = { workerData, execArgv: [], env: {}, resourceLimits: { maxYoungGenerationSizeMb: 1 } };
  try {
    const worker = new Worker(program, options);
    worker
      .once('message', () => logger.debug('The watchdog runs'))
      .on('error', failed)
      .unref();
  } catch (error) {
    failed(error as Error);
  }
}

let inspector: typeof import('node:inspector') | undefined;

function isInspected(): boolean {
  if (!process.features.inspector) return false;
  inspector ??= createRequire(import.meta.filename)('node:inspector');
  return inspector?.url() !== undefined;
}
