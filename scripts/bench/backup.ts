/*
 * The cost of a backup and of its rehearsal at a fixed rate of writes, and the rate of its restore beside that of plain downloads. Six
 * partitions, acks=all, records of 100 KB. Small batches would use up two cores, and then grow to make room for the
 * backup, which hides its CPU time.
 */

import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { start } from '../../harness/children.ts';
import { odradekEngine, THIS_BUILD } from '../../harness/engines.ts';
import { createTopic } from '../../harness/own_client.ts';
import { type BackupStore, MANIFESTS, PACKS } from '../../src/backup/format/backup_store.ts';
import { loadRestorePoint } from '../../src/backup/read/restore_point.ts';
import { produceLoad } from '../../src/cli/bench/load.ts';
import { withBackup } from '../../src/cli/connection/open_backup.ts';
import { describeBackup } from '../../src/client/admin/backup.ts';
import { alterConfigs } from '../../src/client/admin/configs.ts';
import { ClusterClient } from '../../src/client/cluster_client.ts';
import { orThrow } from '../../src/model/failure.ts';
import { realPorts } from '../../test/support/real_broker.ts';
import { S3_ENVIRONMENT, startS3Server } from '../../test/support/s3_servers.ts';
import { until } from '../../test/support/until.ts';
import { BenchCluster } from './clusters/bench_cluster.ts';
import { endedProgramsSeconds } from './clusters/process_cost.ts';
import { inFolder, makeFolder, progress } from './runner/in_folder.ts';
import { benchmark, wholeNumber } from './runner/options.ts';
import { Report } from './runner/report.ts';

const TOPIC = 'bench';
const PARTITIONS = 6;
const RECORD_BYTES = 100_000;
const WARM_UP_SECONDS = 10;
const PARALLEL_DOWNLOADS = 6;
/** The default. At this rate, the rehearsal of what the warm-up has written outlasts the measured load. */
const REHEARSAL = { key: 'backup.rehearsal.bytes.per.second', bytesPerSecond: 4 * 1024 ** 2 };

const options = benchmark('backup')
  .option('--s3', 'SeaweedFS on this machine (needs weed in the PATH), instead of a folder')
  .option('--aside', 'SeaweedFS keeps its data in memory and gets only idle CPU time (Linux)')
  .option('--nodes <n>', 'nodes of each cluster', wholeNumber, 3)
  .option('--rate <n>', 'MB a second', wholeNumber, 10)
  .option('--seconds <n>', 'the time of the measured load', wholeNumber, 30)
  .option('--times <n>', 'rounds', wholeNumber, 3)
  .parse()
  .opts<{ s3?: true; aside?: true; nodes: number; rate: number; seconds: number; times: number }>();
const folder = makeFolder();
const COLUMNS = ['with a backup', 'without', 'during a rehearsal'] as const;
const costs = new Report(COLUMNS);
const rates = new Report(['restore', 'download']);

async function withCluster(url: string, use: (cluster: BenchCluster) => Promise<void>): Promise<void> {
  const cluster = await BenchCluster.start(odradekEngine(), options.nodes, {
    folder: path.join(folder, randomUUID()),
    settings: [`backup.url=${url}`, `${REHEARSAL.key}=0`],
  });
  await use(cluster);
  await cluster.stop();
  cluster.removeData();
}

async function measureLoad(cluster: BenchCluster, column: (typeof COLUMNS)[number]): Promise<void> {
  const { bootstrap, replicationFactor } = cluster;
  const client = new ClusterClient({ ports: realPorts, bootstrapServers: bootstrap, clientId: 'bench' });
  const load = async (seconds: number) =>
    orThrow(
      await produceLoad(client, {
        topic: TOPIC,
        partitions: PARTITIONS,
        recordBytes: RECORD_BYTES,
        seconds,
        rate: (options.rate * 1e6) / RECORD_BYTES,
        producer: {},
        progress() {},
        isInterrupted: () => false,
      }),
    );
  try {
    if (column !== 'with a backup') {
      await createTopic(bootstrap, TOPIC, { partitions: PARTITIONS, replicationFactor, configs: {} });
      await load(WARM_UP_SECONDS + options.seconds);
    }
    const value = String(column === 'during a rehearsal' ? REHEARSAL.bytesPerSecond : 0);
    orThrow(
      await alterConfigs(client, { type: 'broker', name: '' }, [
        { key: REHEARSAL.key, operation: 'set', value },
      ]),
    );
    const before = cluster.cpuSeconds;
    const running = load(options.seconds);
    let residentMb = 0;
    while ((await Promise.race([running, sleep(1_000)])) === undefined)
      residentMb = Math.max(residentMb, cluster.cost().residentMb);
    const { bytes, elapsedMs, failures, latencies } = await running;
    if (failures > 0) throw new Error(`${failures} records were not acknowledged`);
    costs.note(column, { what: 'throughput', unit: 'MB/s' }, bytes / elapsedMs / 1e3);
    costs.note(
      column,
      { what: 'CPU of the brokers', unit: 'CPU s/GB' },
      (cluster.cpuSeconds - before) / (bytes / 1e9),
    );
    costs.note(column, { what: 'produce p99', unit: 'ms' }, latencies!.percentileMs(0.99));
    costs.note(column, { what: 'peak memory of a broker', unit: 'MB' }, residentMb / options.nodes);
    const endedMs = performance.now();
    await until(
      async () => {
        const ageMs = orThrow(await describeBackup(client))?.ageMs ?? 0;
        return ageMs >= 0 && ageMs <= performance.now() - endedMs;
      },
      { what: 'the last restore point' },
    );
  } finally {
    client.close();
  }
}

async function keysOf(store: BackupStore, prefix: string): Promise<string[]> {
  const keys: string[] = [];
  for await (const page of store.list(prefix)) keys.push(...orThrow(page));
  return keys;
}

async function measureDownload(store: BackupStore): Promise<void> {
  const keys = await keysOf(store, PACKS);
  const startedMs = performance.now();
  let bytes = 0;
  const download = async () => {
    while (keys.length > 0) {
      const { length } = orThrow<Buffer>(await store.objects.get(keys.pop()!));
      bytes += length;
    }
  };
  await Promise.all(Array.from({ length: PARALLEL_DOWNLOADS }, download));
  rates.note('download', { what: 'throughput', unit: 'MB/s' }, bytes / (performance.now() - startedMs) / 1e3);
}

async function measureRestore(cluster: BenchCluster, url: string, bytes: number): Promise<void> {
  const [startedMs, brokers, command] = [performance.now(), cluster.cpuSeconds, endedProgramsSeconds()];
  const args = ['backup', 'restore', url, '--execute', '-B', cluster.address];
  const [code] = await once(start({ file: THIS_BUILD, args }, ['ignore', 'ignore', 'inherit']), 'exit');
  if (code !== 0) throw new Error('The restore failed: see above');
  rates.note('restore', { what: 'throughput', unit: 'MB/s' }, bytes / (performance.now() - startedMs) / 1e3);
  rates.note(
    'restore',
    { what: 'CPU of the brokers', unit: 'CPU s/GB' },
    (cluster.cpuSeconds - brokers) / (bytes / 1e9),
  );
  rates.note(
    'restore',
    { what: 'CPU of the command', unit: 'CPU s/GB' },
    (endedProgramsSeconds() - command) / (bytes / 1e9),
  );
}

await inFolder(folder, async () => {
  Object.assign(process.env, S3_ENVIRONMENT);
  const isAside = options.aside === true;
  const s3 = options.s3 || isAside ? await startS3Server('weed', { isAside }) : undefined;
  const url = s3?.url ?? pathToFileURL(path.join(folder, 'backup')).href;
  try {
    for (let round = 1; round <= options.times; round++) {
      progress(`Round ${round} of ${options.times}`);
      await withCluster('', cluster => measureLoad(cluster, 'without'));
      await withCluster(url, async cluster => {
        await measureLoad(cluster, 'during a rehearsal');
        await measureLoad(cluster, 'with a backup');
      });
      await withBackup(url, async store => {
        const { sizeBytes } = orThrow(await loadRestorePoint(store)).header;
        await measureDownload(store);
        await withCluster('', cluster => measureRestore(cluster, url, sizeBytes));
        for (const prefix of [MANIFESTS, PACKS]) orThrow(await store.delete(await keysOf(store, prefix)));
      });
    }
  } finally {
    await s3?.stop();
  }
  console.log(`${costs.table()}\n\n${rates.table()}`);
});
