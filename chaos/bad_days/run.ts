/* npm run chaos -- bad-days [OPTIONS]: measures the table of bad days in docs/reliability.md. See ../README.md. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { kafkaClassPath, librdkafkaPython } from '../../conformance/clients.ts';
import { killAllAtExit } from '../../harness/children.ts';
import { type Engine, kafkaEngine, odradekEngine, writeKafkaLogging } from '../../harness/engines.ts';
import { workshopIn } from '../../harness/toolchain.ts';
import { progress } from '../session.ts';
import { DAYS } from './days.ts';
import { observe } from './observe.ts';
import { clientsSaw, failuresOf, firstAlert, healthSaid } from './verdict.ts';

const NAMES = DAYS.map(({ name }) => name);
const USAGE = `npm run chaos -- bad-days [OPTIONS]
  --days A,B         only these: ${NAMES.join(', ')}
  --engines A,B      odradek, kafka or both (odradek)
  --minutes M        duration of the day "busy" (10)
  --port N           the first of twelve ports on 127.0.0.1 (29500)
  --python PATH      a Python that has confluent-kafka; without it, one is installed
  --kafka-libs PATH  a folder with Apache Kafka's jars; without it, they are downloaded
  --keep             keep the folder with the data and the logs`;

function readOptions() {
  try {
    const { values } = parseArgs({
      options: {
        days: { type: 'string', default: NAMES.join() },
        engines: { type: 'string', default: 'odradek' },
        minutes: { type: 'string', default: '10' },
        port: { type: 'string', default: '29500' },
        python: { type: 'string' },
        'kafka-libs': { type: 'string' },
        keep: { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
      },
    });
    if (values.help) {
      console.log(USAGE);
      process.exit(0);
    }
    const [days, engines] = [values.days.split(','), values.engines.split(',')];
    const unknown =
      days.find(name => !NAMES.includes(name)) ?? engines.find(name => !['odradek', 'kafka'].includes(name));
    if (unknown !== undefined) throw new Error(`There is no day or engine "${unknown}"`);
    if (!(Number(values.minutes) > 0 && Number(values.port) > 0))
      throw new Error('--minutes and --port must be above 0');
    if (process.platform !== 'linux') throw new Error('These faults need Linux');
    return { ...values, days, engines };
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${USAGE}`);
    process.exit(2);
  }
}

const options = readOptions();
killAllAtExit();
const folder = mkdtempSync(join(tmpdir(), 'odradek-bad-days-'));
const workshop = workshopIn(folder, progress);

async function makeKafka(): Promise<Engine> {
  return kafkaEngine(await kafkaClassPath(workshop, options['kafka-libs']), writeKafkaLogging(folder, 'off'));
}

const setup = {
  python: options.python ?? (await librdkafkaPython(workshop)),
  firstPort: Number(options.port),
  busyMs: Number(options.minutes) * 60_000,
};
const kafka = options.engines.includes('kafka') ? await makeKafka() : undefined;
const days = DAYS.filter(({ name }) => options.days.includes(name));
const failures: string[] = [];
console.log("| fault | clients | health | first alert | Apache Kafka's clients |\n|---|---|---|---|---|");
for (const day of days) {
  const runOn = (engine: Engine) =>
    observe(day, { ...setup, engine, folder: join(folder, `${day.name}-${engine.name}`) });
  try {
    const ours = options.engines.includes('odradek') ? await runOn(odradekEngine()) : undefined;
    const theirs =
      kafka === undefined || day.isAboutFsync === true ? '-' : clientsSaw(day, await runOn(kafka));
    const cells =
      ours === undefined ? ['-', '-', '-'] : [clientsSaw(day, ours), healthSaid(ours), firstAlert(ours)];
    console.log(`| ${[day.title, ...cells, theirs].join(' | ')} |`);
    const wrong = ours === undefined ? [] : failuresOf(day, ours);
    if (wrong.length > 0) failures.push(`${day.name}: ${wrong.join('; ')}`);
  } catch (error) {
    failures.push(`${day.name}: ${(error as Error).message}`);
  }
}
for (const failure of failures) console.log(`FAILED  ${failure}`);
if (failures.length > 0 || options.keep) console.log(`Kept: ${folder}`);
else rmSync(folder, { recursive: true });
console.log(`${days.length - failures.length} passed, ${failures.length} failed`);
process.exit(failures.length > 0 ? 1 : 0);
