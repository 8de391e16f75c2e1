/*
 * The cost of sockets, files, the start of the program and simulated time. CPU seconds of this process alone: the other
 * end of a connection runs in a process of its own.
 */
import { fork, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { makeIdentity, pemOf } from '../../src/cli/secure/certificates.ts';
import { NodeDisk } from '../../src/io/node_disk.ts';
import { NodeNetwork } from '../../src/io/node_network.ts';
import type { Connection, ConnectionHandler, Logger } from '../../src/model/ports.ts';
import type { TlsSettings } from '../../src/model/security.ts';
import { listenerTls } from '../../src/settings/tls_settings.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { makeFolder } from './runner/in_folder.ts';
import { benchmark } from './runner/options.ts';
import { rowPrinter } from './runner/table.ts';
import { type Cost, startWatch } from './runner/timing.ts';

const GIB = 2 ** 30;
const MIB = 2 ** 20;
const QUIET: Logger = { debug() {}, info() {}, warn() {}, error() {}, with: () => QUIET };

const row = rowPrinter(58, 24);

/** The cheapest of some runs: what is above it is other programs' doing. */
async function best(runs: number, run: () => Promise<Cost> | Cost): Promise<Cost> {
  const costs: Cost[] = [];
  for (let count = 0; count < runs; count++) costs.push(await run());
  return costs.reduce((left, right) => (right.cpuSeconds < left.cpuSeconds ? right : left));
}

/** Serves one connection from a peer; `serve` says how, the cost is that until it is closed. */
async function serveOnce(
  peer: readonly string[],
  serve: (connection: Connection) => Pick<ConnectionHandler, 'data' | 'drained'>,
  security?: TlsSettings,
): Promise<Cost> {
  const network = new NodeNetwork(QUIET);
  return new Promise((resolve, reject) => {
    const accept = (connection: Connection): ConnectionHandler => {
      const watch = startWatch();
      return { ...serve(connection), closed: () => resolve(watch()) };
    };
    network.listen('127.0.0.1', 0, accept, security).then(listener => {
      const [role, ...rest] = peer;
      fork(path.join(import.meta.dirname, 'io/peer.ts'), [role!, String(listener.port), ...rest]).on(
        'exit',
        () => {
          void listener.close();
        },
      );
    }, reject);
  });
}

function makeTls(): TlsSettings {
  const key = pemOf(makeIdentity({ name: 'bench', days: 1, nowMs: Date.now(), hosts: ['localhost'] }));
  const properties = new Map([
    ['ssl.keystore.key', key],
    ['ssl.keystore.certificate.chain', ''],
  ]);
  return listenerTls(properties, { name: 'BENCH', securityProtocol: 'SSL' });
}

async function benchNetwork(): Promise<void> {
  for (const [role, chunkBytes] of [
    ['send', 64 * 1024],
    ['send', MIB],
    ['send with TLS', 64 * 1024],
  ] as const) {
    const total = 2 * GIB;
    const security = role === 'send with TLS' ? makeTls() : undefined;
    const { cpuSeconds } = await best(3, () =>
      serveOnce([role, String(chunkBytes), String(total)], () => ({ data() {}, drained() {} }), security),
    );
    const what = `receive writes of ${chunkBytes / 1024} KiB${security === undefined ? '' : ' with TLS'}`;
    row(what, `${((cpuSeconds / total) * GIB).toFixed(2)} CPU s/GiB`);
  }
  const tiny = Array.from({ length: 300 }, (_, index) => Buffer.alloc(20 + (index % 100), 'x'));
  const shapes: [string, readonly Buffer[], number][] = [
    ['send chunks of 1 MiB', [Buffer.alloc(MIB, 'x')], 2 * GIB],
    ['send responses of 300 chunks of 20 to 119 bytes', tiny, GIB / 4],
  ];
  for (const [what, chunks, total] of shapes) {
    const { cpuSeconds } = await best(3, () =>
      serveOnce(['take'], connection => sender(connection, chunks, total)),
    );
    row(what, `${((cpuSeconds / total) * GIB).toFixed(2)} CPU s/GiB`);
  }
}

function sender(connection: Connection, chunks: readonly Buffer[], total: number) {
  const size = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
  let left = total;
  const pump = (): void => {
    while (left > 0 && connection.unsentBytes < MIB) {
      connection.write(chunks);
      left -= size;
    }
    if (left <= 0) connection.close();
  };
  setImmediate(pump);
  return { data() {}, drained: pump };
}

async function benchDisk(folder: string): Promise<void> {
  const disk = new NodeDisk();
  const total = GIB;
  const batch = [Buffer.alloc(61, 'h'), Buffer.alloc(128 * 1024 - 61, 'x')];
  const name = `${folder}/segment`;
  const write = await best(3, () => {
    disk.remove(name);
    const file = disk.open(name, 'create');
    const watch = startWatch();
    for (let at = 0; at < total; at += 128 * 1024) file.write(at, batch);
    file.close();
    return watch();
  });
  row('write batches of 128 KiB', `${write.cpuSeconds.toFixed(2)} CPU s/GiB`);
  const file = disk.open(name, 'read');
  for (const length of [64 * 1024, MIB]) {
    const read = await best(3, async () => {
      const watch = startWatch();
      for (let at = 0; at < total; at += length) await file.read(at, length);
      return watch();
    });
    row(`read ${length / 1024} KiB from the cache`, `${read.cpuSeconds.toFixed(2)} CPU s/GiB`);
  }
  file.close();
  const watch = startWatch();
  disk.remove(name);
  row('remove 1 GiB: the event loop stands still for', `${(watch().wallSeconds * 1e3).toFixed(1)} ms`);
}

async function benchTime(): Promise<void> {
  const events = 1_000_000;
  const { cpuSeconds } = await best(3, async () => {
    const time = new SimulatedTime();
    const clock = new SimulatedClock(time);
    let delayMs = 0;
    const tick = (): void => {
      delayMs = (delayMs + 7) % 97;
      clock.startTimer(delayMs, tick);
    };
    for (let count = 0; count < 1_000; count++) tick();
    const watch = startWatch();
    await time.runUntil(() => time.executedCount >= events);
    return watch();
  });
  row('simulated time: a timer, started and run', `${((cpuSeconds / events) * 1e6).toFixed(2)} CPU µs`);
}

/** Says at its end what memory a program has; its peak would count what it inherited at its fork. */
const REPORT = 'data:text/javascript,process.on("exit",()=>console.error("rss",process.memoryUsage.rss()))';

/** The start of the built program in dist/, beside that of Node.js alone. */
function benchStart(): void {
  const programs: [string, readonly string[]][] = [
    ['start Node alone', ['--eval', '0']],
    ['start bin/odradek --version', ['bin/odradek', '--version']],
  ];
  for (const [what, args] of programs) {
    let bestMs = Infinity;
    for (let count = 0; count < 30; count++) {
      const startedMs = performance.now();
      spawnSync(process.execPath, args);
      bestMs = Math.min(bestMs, performance.now() - startedMs);
    }
    const { stderr } = spawnSync(process.execPath, ['--import', REPORT, ...args], { encoding: 'utf8' });
    const residentBytes = Number(/rss (\d+)/.exec(stderr)?.[1]);
    row(what, `${bestMs.toFixed(0)} ms, ${(residentBytes / MIB).toFixed(0)} MiB`);
  }
}

benchmark('io').parse();
const folder = makeFolder();
try {
  await benchNetwork();
  await benchDisk(folder);
  await benchTime();
  benchStart();
} finally {
  fs.rmSync(folder, { recursive: true, force: true });
}
