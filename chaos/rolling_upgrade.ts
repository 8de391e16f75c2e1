/*
 * npm run chaos -- upgrade [--from first|second|third|last] [--rounds N] [--keep] [--require-all]: three brokers of an earlier
 * release (by default the last) go to this build, one by one, and back, while librdkafka's clients are at work. No client
 * may get an error or see an anomaly, and no node may report damage. A backup must go on, and be read by both releases.
 */

import { execFile } from 'node:child_process';
import { parseArgs, promisify } from 'node:util';
import { type Engine, odradekEngine, THIS_BUILD } from '../harness/engines.ts';
import { buildRelease, RELEASES, type Release } from '../harness/last_release.ts';
import { VERSION } from '../src/model/version.ts';
import { backupSettings, checkBackupGrows, checkBackupIsIntact } from './backup_checks.ts';
import { BROKER_PORT, hostOf } from './chaos_cluster.ts';
import { damageAlerts, damageInLog } from './damage_reports.ts';
import { runSession, type Session } from './session.ts';
import { until } from './until.ts';

const TO_CONVERGE_MS = 60_000;
/** Records that must be acknowledged between two restarts, so that each mixture of releases does some work. */
const WORK = 200;
/** The version that `broker list` shows for a release's brokers. Those of 0.1.0 report none. */
const VERSIONS: Readonly<Record<Release, string | null>> = {
  first: null,
  second: null,
  third: '0.2.0',
  last: '0.3.0',
};

/** Restarts one broker with another engine. @returns what is wrong; undefined when nothing is */
async function exchange(
  id: number,
  engine: Engine,
  { cluster, clients }: Session,
): Promise<string | undefined> {
  const before = clients.counts;
  const node = cluster.nodes[id - 1]!;
  node.engine = engine;
  await node.restart('SIGTERM');
  const after = clients.counts.acknowledged;
  const isDone = () => clients.isInSync && clients.counts.acknowledged >= after + WORK;
  if (!(await until(isDone, TO_CONVERGE_MS))) {
    return `after ${TO_CONVERGE_MS} ms the replicas were not in sync again, or fewer than ${WORK} records acknowledged`;
  }
  const errors = clients.counts.unknown - before.unknown;
  if (errors > 0) return `producers got ${errors} errors`;
  const replaced = clients.counts.replaced - before.replaced;
  return replaced > 0 ? `${replaced} members fell out of their group` : undefined;
}

/** Runs `broker list` on each host until it shows this version for all brokers. @returns what is wrong, if anything */
async function checkVersions(
  { cluster: { lab, nodes } }: Session,
  expected: string | null,
): Promise<string | undefined> {
  const deadline = performance.now() + TO_CONVERGE_MS;
  for (const { id } of nodes) {
    const address = `${lab.address(hostOf(id))}:${BROKER_PORT}`;
    const list = lab.on(hostOf(id), {
      file: THIS_BUILD,
      args: ['broker', 'list', '-o', 'json', '-B', address],
    });
    for (;;) {
      const { stdout } = await promisify(execFile)(list.file, list.args);
      const versions = (JSON.parse(stdout) as { version: string | null }[]).map(({ version }) => version);
      if (versions.length === nodes.length && versions.every(version => version === expected)) break;
      if (performance.now() > deadline) return `${address} lists ${JSON.stringify(versions)}`;
    }
  }
  return undefined;
}

const { values } = parseArgs({
  options: {
    from: { type: 'string', default: 'last' },
    rounds: { type: 'string', default: '1' },
    keep: { type: 'boolean', default: false },
    'require-all': { type: 'boolean', default: false },
  },
});
const rounds = Number(values.rounds);
if (!Number.isInteger(rounds) || rounds < 1) {
  console.error('--rounds is a number from 1');
  process.exit(2);
}
const from = values.from as Release;
if (!Object.hasOwn(RELEASES, from)) {
  const choices = Object.entries(RELEASES).map(([name, commit]) => `${name} (${commit})`);
  console.error(`--from is one of ${choices.join(', ')}`);
  process.exit(2);
}

const hasBackup = from !== 'first' && from !== 'second';
let earlierProgram = '';

await runSession(
  {
    seed: 1,
    brokers: 3,
    maxDeadlocks: 0,
    keep: values.keep,
    requireAll: values['require-all'],
    engine: async workshop => {
      earlierProgram = await buildRelease(workshop, from);
      return odradekEngine(earlierProgram);
    },
    settings: folder => (hasBackup ? backupSettings(folder) : []),
  },
  async session => {
    const { cluster, clients, progress, firstEngine } = session;
    const results = new Map<string, string | undefined>();
    const inSync = await until(() => clients.isInSync, TO_CONVERGE_MS);
    results.set('all replicas are in sync at first', inSync ? undefined : 'they are not');
    const ways = [
      { to: 'this build', engine: odradekEngine(), version: VERSION },
      { to: RELEASES[from], engine: firstEngine, version: VERSIONS[from] },
    ];
    const damage: string[] = [];
    for (let round = 1; round <= rounds; round++) {
      for (const { to, engine, version } of ways) {
        for (const { id } of cluster.nodes) {
          // A node forgets its alerts when it stops.
          damage.push(...(await damageAlerts(session, id)));
          progress(`broker ${id} goes to ${to}`);
          const name = `broker ${id} goes to ${to}${rounds === 1 ? '' : ` (${round})`}`;
          const wrong = await exchange(id, engine, session);
          results.set(name, wrong ?? (hasBackup ? await checkBackupGrows(session) : undefined));
        }
        results.set(`the versions with ${to} (${round})`, await checkVersions(session, version));
        if (hasBackup)
          results.set(`the backup with ${to} (${round})`, await checkBackupIsIntact(session, earlierProgram));
      }
    }
    for (const { id } of cluster.nodes)
      damage.push(...(await damageAlerts(session, id)), ...damageInLog(session, id));
    results.set('no node reports damage', damage.length === 0 ? undefined : damage.join('\n        '));
    return results;
  },
);
