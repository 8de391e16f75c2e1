import path from 'node:path';
import process from 'node:process';
import readline from 'node:readline';
import { type End, signalServing, startServing } from '../../cluster/serve_process.ts';
import type { BrokerPlan } from './broker_plans.ts';

/** The process of one broker. */
export interface BrokerChild {
  readonly pid: number;
  /** Resolves when the broker serves clients. */
  readonly ready: Promise<void>;
  readonly ended: Promise<End>;
  signal(signal: 'SIGTERM' | 'SIGKILL'): void;
}

/**
 * Starts a broker, which ends when this process ends. It writes its log to stderr itself.
 * @param args the options of `serve` for all brokers
 */
export function startBroker({ overrides }: BrokerPlan, args: readonly string[]): BrokerChild {
  const own = overrides.flatMap(each => ['--override', each]);
  const program = path.resolve(process.argv[1]!);
  const { child, ended } = startServing(
    [...process.execArgv, program, 'serve', ...args, ...own, '--one-of-several'],
    { stderr: 'inherit' },
  );
  const ready = new Promise<void>(resolve => {
    readline.createInterface({ input: child.stdout! }).on('line', line => {
      process.stdout.write(`${line}\n`);
      if (line.startsWith('{"event":"ready"')) resolve();
    });
  });
  return {
    pid: child.pid ?? 0,
    ready,
    ended,
    signal: signal => signalServing(child, signal),
  };
}
