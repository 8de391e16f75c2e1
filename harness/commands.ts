/* Odradek's commands, repeated while a fault is in their way. Most work with Apache Kafka too. */
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { runCommandLine } from '../src/cli/main.ts';

const PATIENCE_MS = 120_000;
const RETRY_MS = 500;
/** The answers to a change that was made already, by an attempt whose answer was lost. */
export const DONE_BEFORE = /already|not exist|not found|there is no|was soft deleted/i;

/** Repeats an attempt until it does not throw. */
export async function persist<T>(what: string, attempt: (isRepeated: boolean) => Promise<T>): Promise<T> {
  const deadlineMs = performance.now() + PATIENCE_MS;
  for (let isRepeated = false; ; isRepeated = true) {
    try {
      return await attempt(isRepeated);
    } catch (error) {
      if (performance.now() > deadlineMs)
        throw new Error(`${what} has failed for ${PATIENCE_MS / 1000} s: ${(error as Error).message}`);
      await sleep(RETRY_MS);
    }
  }
}

/** Runs `odradek ARGS` in this process, which is much cheaper than a new process. @returns its output */
export function runCommand(args: readonly string[], { input = '', isChange = false } = {}): Promise<string> {
  return persist(`odradek ${args.join(' ')}`, async isRepeated => {
    const [stdout, stderr] = [new Text(), new Text()];
    const stdin = Readable.from([Buffer.from(input)]);
    const terminal = { stdin, stdout, stderr, environment: {}, program: 'odradek', onInterrupt() {} };
    const code = await runCommandLine(args, terminal);
    const said = `${stdout.text}${stderr.text}`;
    if (code === 0 || (isChange && isRepeated && DONE_BEFORE.test(said))) return stdout.text;
    throw new Error(said);
  });
}

class Text {
  text = '';

  write(part: string | Uint8Array, done?: () => void): void {
    this.text += Buffer.from(part).toString();
    done?.();
  }
}
