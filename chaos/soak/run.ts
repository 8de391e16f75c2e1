/*
 * npm run chaos -- soak [OPTIONS]: three nodes with every feature on, under churn and faults. Nothing that was
 * acknowledged may be lost, and nothing may keep growing. See ../README.md.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { killAll, killAllAtExit } from '../../harness/children.ts';
import { type Outcome, Soak } from './soak.ts';

/** The first third of a run must be long enough to fill the stores and the cache of the tier. */
const MIN_MINUTES = 15;

const USAGE = `npm run chaos -- soak [OPTIONS]
  --minutes M  the length of the run, at least ${MIN_MINUTES} (120)
  --seed N     of the choice of faults (1)
  --keep       keep the folder with the data, the logs, the samples and a snapshot of the heap`;

function readOptions() {
  try {
    const { values } = parseArgs({
      options: {
        minutes: { type: 'string', default: '120' },
        seed: { type: 'string', default: '1' },
        keep: { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
      },
    });
    if (values.help) {
      console.log(USAGE);
      process.exit(0);
    }
    const [minutes, seed] = [Number(values.minutes), Number(values.seed)];
    if (!(Number.isFinite(minutes) && minutes >= MIN_MINUTES))
      throw new Error(
        `--minutes must be a number of at least ${MIN_MINUTES}: the stores are still filling in a shorter run`,
      );
    if (!Number.isSafeInteger(seed)) throw new Error('--seed must be a whole number');
    if (process.platform !== 'linux')
      throw new Error('The soak needs Linux, to count the descriptors of a node');
    return { minutes, seed, keep: values.keep };
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${USAGE}`);
    process.exit(2);
  }
}

const options = readOptions();
const folder = mkdtempSync(join(tmpdir(), 'odradek-soak-'));
killAllAtExit();
const outcomes = await Soak.start(folder, options)
  .then(soak => soak.run())
  .catch((error: Error): Outcome[] => [{ isGood: false, text: error.message }]);
killAll();
for (const { isGood, text } of outcomes) console.log(`${isGood ? 'ok' : 'FAILED'}  ${text}`);
const failed = outcomes.filter(({ isGood }) => !isGood).length;
if (failed > 0 || options.keep) console.log(`Kept: ${folder}`);
else rmSync(folder, { recursive: true, maxRetries: 3 });
console.log(`${outcomes.length - failed} passed, ${failed} failed`);
process.exit(failed > 0 ? 1 : 0);
