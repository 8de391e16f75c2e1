/*
 * npm run suite -- migration: docs/operations/migrate-from-kafka.md with real Apache Kafka and real clients, while every broker of
 * both clusters is killed once. Needs Java 17, Maven and Python.
 */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { javaClassPath, librdkafkaPython } from '../../conformance/clients.ts';
import { commandOptions } from '../../conformance/security/logins.ts';
import { SecuredNodes } from '../../conformance/security/secured_nodes.ts';
import { workshopIn } from '../../harness/toolchain.ts';
import { inFolder } from '../bench/runner/in_folder.ts';
import { type Application, type Applications, PATIENCE_MS, startApplications } from './applications.ts';
import { type Site, startKafka, startOdradek } from './sites.ts';
import { progress } from './tools.ts';

const COMPACTED = '-c cleanup.policy=compact -c segment.ms=1000 -c min.cleanable.dirty.ratio=0.01';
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
  const wanted = writer.values.length + 100;
  await writer.until('writes', () => writer.values.length >= wanted);
}

async function catchUp(reader: Application, values: readonly string[]): Promise<void> {
  const missing = new Set(values);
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
  await eventually(async () => assert.match(await create('--dry-run'), /java, kafkajs, librdkafka, streams/));
  console.log(await create());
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
  expectOnce('copied records', ...(await both('orders events audit counts joined', format)));
  expectOnce('committed records', ...(await both('orders counts --read-committed', format)));
  const latest = (lines: string[]) => [...new Map(lines.map(line => [line.split(' ')[0], line])).values()];
  const [copy, original] = await both('profiles', '%k %o %V %v');
  expectOnce('latest records of the compacted topic', latest(copy), latest(original));
  assert.match(await target.run('topic describe profiles'), /compact/);
}

/** Streams emits one count for each word that it reads: 1, 2, 3 and so on. */
async function checkCounts(target: Site, streams: Application, written: readonly string[]): Promise<void> {
  const counts = new Map<string, number>();
  const expected = written
    .filter(value => value.includes(' orders-'))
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
  const workshop = workshopIn(folder, progress);
  const toolchain = {
    folder,
    classPath: await javaClassPath(workshop),
    python: await librdkafkaPython(workshop),
  };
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
  const before = startApplications(kafka, toolchain);
  await writeMore(before.writer);
  await Promise.all(before.readers.map(reader => catchUp(reader, before.writer.values)));
  await kafka.run('topic trim audit --before 3 --execute');
  await eventually(async () =>
    assert.ok(!(await read(kafka, 'profiles', '%o')).includes('0'), 'Kafka has not compacted'),
  );
  await eventually(async () => assert.notDeepEqual(await read(kafka, 'counts --read-committed', '%o'), []));

  progress('The mirror starts');
  await createMirror(kafka, target);
  await killEachBroker([kafka, target], before.writer);
  await kafka.run('topic trim audit --before 11 --execute');
  // Streams purges its repartition topic of records that the paused mirror has not copied.
  await target.run('mirror pause move');
  for (let times = 0; times < 3; times++) await writeMore(before.writer);
  await target.run('mirror resume move');
  await writeMore(before.writer);
  console.log(await target.run('mirror status move'));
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
    const left = written.filter(value => !done.has(value));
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
