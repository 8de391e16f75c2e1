/*
 * npm run suite -- migration: docs/operations/migrate-from-kafka.md with real Apache Kafka and real clients, while every broker of
 * both clusters is killed once. The source has 1,000 busy partitions, a quota, and a topic at its retention limit. Needs Java 17,
 * Maven, Go and Python.
 */

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { commandOptions } from '../../conformance/security/logins.ts';
import { SecuredNodes } from '../../conformance/security/secured_nodes.ts';
import type { MirrorStatus } from '../../src/client/admin/mirrors.ts';
import { inFolder } from '../bench/runner/in_folder.ts';
import {
  type Application,
  type Applications,
  buildToolchain,
  PATIENCE_MS,
  type Reader,
  startApplications,
  valuesIn,
} from './applications.ts';
import { type Site, startKafka, startOdradek } from './sites.ts';
import { progress } from './tools.ts';

const COMPACTED = '-c cleanup.policy=compact -c segment.ms=1000 -c min.cleanable.dirty.ratio=0.01';
const AT_ITS_LIMIT = '-c retention.bytes=12000000 -c segment.bytes=1048576';
const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-migration-'));
const security = new SecuredNodes(path.join(folder, 'security'));

/** Repeats a check until it passes, and throws its last error if the time is up. */
async function eventually(check: () => Promise<unknown>): Promise<void> {
  for (const endMs = performance.now() + PATIENCE_MS; ; await sleep(2_000)) {
    try {
      await check();
      return;
    } catch (error) {
      if (performance.now() > endMs) throw error;
    }
  }
}

async function read(site: Site, topicsAndOptions: string, format: string): Promise<string[]> {
  return (await site.run(`consume ${topicsAndOptions} --exit-at-end -f`, `${format}\\n`))
    .split('\n')
    .slice(0, -1);
}

/** Fails unless `actual` has each of the distinct `expected` values once, and no others. */
function expectOnce(what: string, actual: readonly string[], expected: readonly string[]): void {
  assert.ok(expected.length > 0, `${what}: there is nothing to compare`);
  const missing = new Set(expected);
  const extra = actual.filter(value => !missing.delete(value));
  assert.ok(
    missing.size + extra.length === 0,
    `${what}: ${missing.size} missing (${[...missing].slice(0, 5)}), ${extra.length} repeated or unexpected (${extra.slice(0, 5)})`,
  );
  progress(`${what}: ${expected.length}, each once`);
}

async function writeMore(writer: Application): Promise<void> {
  const count = () => valuesIn(['events'], writer.values).length;
  const wanted = count() + 60;
  await writer.until('writes', () => count() >= wanted);
}

async function catchUp(reader: Reader, values: readonly string[]): Promise<void> {
  const missing = new Set(reader.due(values));
  let seen = 0;
  await reader.until('reads all values', () => {
    while (seen < reader.values.length) missing.delete(reader.values[seen++]!);
    return missing.size === 0;
  });
}

/** Creates the mirror with a user who has only the permissions that the dry run names. */
async function createMirror(kafka: Site, target: Site): Promise<void> {
  const by = { user: 'mirror', password: 'mirror-secret' };
  const passwordFile = path.join(folder, 'password');
  fs.writeFileSync(passwordFile, by.password);
  await kafka.run('user add mirror --password-file', passwordFile);
  const login = commandOptions({ name: 'mirror', authority: path.join(security.folder, 'ca.pem'), by });
  const create = (...more: string[]) =>
    target.run(
      `mirror create move --from ${kafka.bootstrap} --from-config`,
      String(login['command-config']),
      ...more,
    );
  let advice = '';
  await eventually(async () => {
    advice = await create('--dry-run');
  });
  console.log(advice);
  for (const [operation, resource] of [
    ['Read', 'topic'],
    ['DescribeConfigs', 'topic'],
    ['Describe', 'group'],
  ]) {
    assert.match(advice, new RegExp(`\\b${operation}\\b.* ${resource}s`));
    await kafka.run(`acl add --allow-principal mirror --operation ${operation} --${resource} *`);
  }
  await eventually(async () =>
    assert.match(await create('--dry-run'), /java, kafka-go, kafka-python, kafkajs, librdkafka, streams/),
  );
  await kafka.run('quota set consumer_byte_rate=100000 --user mirror');
  console.log(await create());
}

const statusOf = async (target: Site): Promise<MirrorStatus> =>
  JSON.parse(await target.run('mirror status move -o json'));

const bulkIn = ({ topics }: MirrorStatus) => topics.find(({ name }) => name === 'bulk')!;

async function untilLevel(target: Site): Promise<void> {
  await eventually(async () => {
    const { topics } = await statusOf(target);
    assert.deepEqual(
      topics.filter(({ lagSeconds, state }) => state !== 'mirroring' || lagSeconds! > 5),
      [],
    );
  });
}

/** The quota is below the rate of the writer, so retention overtakes the first copy until the quota is raised. */
async function copyAtQuota(kafka: Site, target: Site): Promise<void> {
  await eventually(async () => {
    const status = await statusOf(target);
    assert.ok(status.isAtQuota && bulkIn(status).skippedCount > 0, 'Retention has not overtaken the copy');
  });
  console.log(await target.run('mirror status move'));
  await kafka.run('quota set consumer_byte_rate=20000000 --user mirror');
  await untilLevel(target);
}

/** Retention overtakes the paused mirror in `bulk`, and Streams purges its repartition topic of records that it has not copied. */
async function pauseTooLong(kafka: Site, target: Site, writer: Application): Promise<void> {
  await target.run('mirror pause move');
  const offsetsIn = async (site: Site) => (await read(site, 'bulk', '%o')).map(Number);
  await writeMore(writer);
  const copied = await offsetsIn(target);
  await eventually(async () => assert.ok((await offsetsIn(kafka))[0]! > copied.at(-1)! + 1));
  await target.run('mirror resume move');
  await eventually(async () => assert.equal(bulkIn(await statusOf(target)).state, 'stopped'));
  await assert.rejects(target.run('mirror promote move --execute'), /odradek mirror recopy move/);
  const earlier = await read(target, 'bulk', '%o %k');
  assert.deepEqual(JSON.parse(await target.run('mirror recopy move --execute -o json')).partitions, [
    'bulk-0',
  ]);
  await untilLevel(target);
  const [branch] = /bulk\.branch-0-\d+/.exec(await target.run('topic trash'))!;
  await target.run(`topic restore ${branch} --as earlier`);
  expectOnce('records of the earlier copy', await read(target, 'earlier', '%o %k'), earlier);
}

async function killEachBroker(sites: readonly Site[], writer: Application): Promise<void> {
  const killInTurn = async (site: Site) => {
    for (const node of site.nodes.toReversed()) {
      await writeMore(writer);
      progress(`SIGKILL for node ${node.id} of ${site.name}`);
      await node.restart('SIGKILL');
      await eventually(() => site.run('topic describe -o json').then(expectInSync));
    }
  };
  await Promise.all(sites.map(killInTurn));
}

function expectInSync(json: string): void {
  const topics: { partitions: { replicas: number[]; isr: number[] }[] }[] = JSON.parse(json);
  for (const { replicas, isr } of topics.flatMap(topic => topic.partitions))
    assert.equal(isr.length, replicas.length, 'A replica is not in sync');
}

/** The consumers stop before the writer, so that each group has records left to read after the switch. */
async function promote(target: Site, { writer, readers, streams }: Applications): Promise<void> {
  await assert.rejects(target.run('produce events --value early'), /mirror/);
  await assert.rejects(target.run('mirror promote move --execute'), /Producers still write/);
  await streams.stop();
  await Promise.all(readers.map(reader => catchUp(reader, writer.values)));
  await Promise.all(readers.map(reader => reader.stop()));
  await writeMore(writer);
  await writer.stop();
  console.log(await target.run('mirror promote move --execute'));
}

async function compareCopies(kafka: Site, target: Site): Promise<void> {
  const both = (what: string, format: string) =>
    Promise.all([read(target, what, format), read(kafka, what, format)]);
  const format = '%t %p %o %d %k %v{hex} %h';
  expectOnce('copied records', ...(await both('orders events audit counts joined wide', format)));
  expectOnce('records within retention', ...(await both('bulk', '%o %d %k %V')));
  expectOnce('committed records', ...(await both('orders counts --read-committed', format)));
  const latest = (lines: string[]) => [...new Map(lines.map(line => [line.split(' ')[0], line])).values()];
  const [copy, original] = await both('profiles', '%k %o %V %v');
  expectOnce('latest records of the compacted topic', latest(copy), latest(original));
  assert.match(await target.run('topic describe profiles'), /compact/);
}

/** Streams emits one count for each word that it reads: 1, 2, 3 and so on. */
async function checkCounts(target: Site, streams: Application, written: readonly string[]): Promise<void> {
  const counts = new Map<string, number>();
  const expected = valuesIn(['orders'], written)
    .flatMap(value => value.split(' '))
    .map(word => {
      const count = (counts.get(word) ?? 0) + 1;
      counts.set(word, count);
      return `${word} ${count.toString(16).padStart(16, '0')}`;
    });
  const emitted = () => read(target, 'counts --read-committed', '%k %v{hex}');
  await eventually(async () =>
    assert.ok((await emitted()).length >= expected.length, 'Streams has not counted all words'),
  );
  await streams.stop();
  expectOnce('counts of Streams', await emitted(), expected);
}

await inFolder(folder, async () => {
  const toolchain = await buildToolchain(folder);
  const [kafka, target] = await Promise.all([
    startKafka(toolchain.classPath, { folder, security }),
    startOdradek({ folder, security }),
  ]);
  const nodes = [...kafka.nodes, ...target.nodes];
  const deaths: string[] = [];
  for (const node of nodes) node.onSurprise = what => deaths.push(what);

  progress('The applications start on Kafka');
  await kafka.run('topic create orders events audit counts joined -p 2');
  await kafka.run(`topic create profiles -p 2 ${COMPACTED}`);
  await kafka.run(`topic create bulk -p 1 ${AT_ITS_LIMIT}`);
  await kafka.run('topic create wide -p 1000 -r 2');
  const before = startApplications(kafka, toolchain);
  await writeMore(before.writer);
  await Promise.all(before.readers.map(reader => catchUp(reader, before.writer.values)));
  await kafka.run('topic trim audit --before 3 --execute');
  await eventually(async () =>
    assert.ok(!(await read(kafka, 'profiles', '%o')).includes('0'), 'Kafka has not compacted'),
  );
  await eventually(async () => assert.notDeepEqual(await read(kafka, 'counts --read-committed', '%o'), []));
  await eventually(async () =>
    assert.ok(!(await read(kafka, 'bulk', '%o')).includes('0'), 'Retention has not begun'),
  );

  progress('The mirror starts');
  await createMirror(kafka, target);
  await copyAtQuota(kafka, target);
  await killEachBroker([kafka, target], before.writer);
  await kafka.run('topic trim audit --before 11 --execute');
  await pauseTooLong(kafka, target, before.writer);
  console.log(await target.run('mirror status move'));
  // After the switch each cluster would delete by its own segments.
  await kafka.run('topic alter bulk -c retention.bytes=-1');
  await promote(target, before);
  await compareCopies(kafka, target);
  await Promise.all(kafka.nodes.map(node => node.end('SIGKILL')));
  await target.nodes[0]!.restart('SIGKILL');

  progress('The applications start on Odradek');
  // One partition's state stays on the disk, and the other's is rebuilt from the mirrored changelogs.
  for (const task of ['0_0', '1_0']) fs.rmSync(path.join(folder, 'state/streams', task), { recursive: true });
  const after = startApplications(target, toolchain);
  await writeMore(after.writer);
  await after.writer.stop();
  const written = [...before.writer.values, ...after.writer.values];
  for (const [at, reader] of after.readers.entries()) {
    const done = new Set(before.readers[at]!.values);
    const left = reader.due(written).filter(value => !done.has(value));
    await catchUp(reader, left);
    await reader.stop();
    expectOnce(`records of ${reader.name}`, reader.values, left);
  }
  await checkCounts(target, after.streams, written);
  await target.run('mirror delete move');
  assert.deepEqual(deaths, []);
  await Promise.all(nodes.map(node => node.end('SIGTERM')));
  console.log('1 passed, 0 failed');
});
