/*
 * npm run chaos -- load [OPTIONS]: three nodes on loopback carry many partitions, cold readers and an exactly-once
 * application on a compacted topic, and are restarted in turn. See README.md.
 */

import { mkdtempSync, openSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { librdkafkaPython } from '../conformance/clients.ts';
import { killAllAtExit, start } from '../harness/children.ts';
import { Cluster } from '../harness/cluster.ts';
import { odradekEngine } from '../harness/engines.ts';
import { HOST } from '../harness/place.ts';
import { workshopIn } from '../harness/toolchain.ts';
import { progress } from './session.ts';

const USAGE = `npm run chaos -- load [OPTIONS]
  --minutes M     how long nodes are restarted under load (10)
  --partitions N  partitions of the cold readers' topic, each with three replicas (1000)
  --readers N     cold readers (500)
  --port N        the first of six ports on 127.0.0.1 (29400)
  --python PATH   a Python that has confluent-kafka; without it, one is installed
  --keep          keep the folder with the data and the logs`;

const IDS = [1, 2, 3];
const BETWEEN_RESTARTS_MS = 15_000;
const DOWN_MS = 2_000;
const STOP_TIMEOUT_MS = 120_000;
const CLIENTS_TIMEOUT_MS = 600_000;
/** The type of tmpfs, whose files never leave the page cache. */
const TMPFS = 0x01021994;
const here = import.meta.dirname;

function readOptions() {
  try {
    const { values } = parseArgs({
      options: {
        minutes: { type: 'string', default: '10' },
        partitions: { type: 'string', default: '1000' },
        readers: { type: 'string', default: '500' },
        port: { type: 'string', default: '29400' },
        python: { type: 'string' },
        keep: { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
      },
    });
    if (values.help) {
      console.log(USAGE);
      process.exit(0);
    }
    if (!(Number(values.minutes) > 0)) throw new Error('--minutes must be a number above 0');
    for (const name of ['partitions', 'readers', 'port'] as const) {
      if (!/^[1-9]\d*$/.test(values[name])) throw new Error(`--${name} must be a whole number above 0`);
    }
    if (process.platform !== 'linux') throw new Error('Only Linux can drop files from its page cache');
    return values;
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${USAGE}`);
    process.exit(2);
  }
}

const options = readOptions();
const folder = mkdtempSync(
  join(statfsSync(tmpdir()).type === TMPFS ? '/var/tmp' : tmpdir(), 'odradek-load-'),
);
const cluster = new Cluster({
  engine: odradekEngine(),
  folder,
  places: IDS.map(id => {
    const port = Number(options.port) + id - 1;
    return { id, host: HOST, port, controllerPort: port + IDS.length };
  }),
  settings: () => ['http.listeners=', 'auto.create.topics.enable=false', 'log.cleaner.backoff.ms=1000'],
});

/** Starts heavy_load.py. `answer` returns its next line, and throws if it has found something wrong or has exited. */
function startClients(python: string) {
  const args = [join(here, 'heavy_load.py'), cluster.address, folder, options.partitions, options.readers];
  const env = { PYTHONDONTWRITEBYTECODE: '1', PYTHONOPTIMIZE: '' };
  const child = start({ file: python, args, env }, [
    'pipe',
    'pipe',
    openSync(join(folder, 'clients.log'), 'w'),
  ]);
  if (child.pid === undefined) throw new Error(`Cannot start ${python}`);
  const lines = createInterface({ input: child.stdout! })[Symbol.asyncIterator]();
  const answer = async (): Promise<string> => {
    const line = await Promise.race([lines.next(), sleep(CLIENTS_TIMEOUT_MS)]);
    if (line === undefined || line.done === true)
      throw new Error('the clients hang or have exited: see clients.log');
    if (line.value.startsWith('wrong: ')) throw new Error(line.value);
    return line.value;
  };
  // The next answer reports a process that has exited.
  return { input: child.stdin!.on('error', () => {}), answer };
}

/** @returns the counts of the run. Throws if the clients have found something wrong. */
async function run(): Promise<string> {
  const { nodes } = cluster;
  const python = options.python ?? (await librdkafkaPython(workshopIn(folder, progress)));
  progress(`${options.partitions} partitions, ${options.readers} readers; logs in ${folder}`);
  await cluster.start();
  const { input, answer } = startClients(python);
  progress(await answer());
  const endMs = performance.now() + Number(options.minutes) * 60_000;
  let restarts = 0;
  for (; performance.now() < endMs; restarts++) {
    await sleep(BETWEEN_RESTARTS_MS);
    if (!nodes.every(node => node.isRunning)) throw new Error('the run was cut short');
    const node = nodes[restarts % nodes.length]!;
    const signal = restarts % 2 === 0 ? 'SIGKILL' : 'SIGTERM';
    progress(`${signal} for node ${node.id}`);
    await node.end(signal, STOP_TIMEOUT_MS);
    await sleep(DOWN_MS);
    await node.start();
    input.write('\n');
    progress(await answer());
  }
  input.end();
  return `${restarts} restarts; ${await answer()}`;
}

killAllAtExit();
const clients = await run().then(
  counts => `ok  clients: ${counts}`,
  (error: Error) => `FAILED  clients: ${error.message}`,
);
const exits = cluster.surprises;
await cluster.stop('SIGKILL');
const results = [
  clients,
  exits.length === 0 ? 'ok  no node exited by itself' : `FAILED  ${exits.join(', ')}`,
];
const failed = results.filter(line => line.startsWith('FAILED')).length;
console.log(results.join('\n'));
if (failed > 0 || options.keep) console.log(`Kept: ${folder}`);
else rmSync(folder, { recursive: true });
console.log(`${results.length - failed} passed, ${failed} failed`);
process.exit(failed > 0 ? 1 : 0);
