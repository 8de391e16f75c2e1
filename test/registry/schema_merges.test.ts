import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { ClusterClient } from '../../src/client/cluster_client.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure } from '../../src/model/failure.ts';
import { MAX_SUBJECT_CHARACTERS } from '../../src/model/limits.ts';
import { planMerge } from '../../src/registry/merge/plan_merge.ts';
import { versionRecord } from '../../src/registry/registry_records.ts';
import { RegistryState, referredSubject, type Version } from '../../src/registry/registry_state.ts';
import { guidOf } from '../../src/registry/schema_content.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import type { Cluster } from '../../src/testing/api.ts';
import { run } from '../support/command_line.ts';
import { recordOf, startRegistry } from './registry_client.ts';

const [A, B, C] = [recordOf('a'), recordOf('a', 'b'), recordOf('c')];

const command = (cluster: Cluster, words: string) =>
  run([...words.split(' '), '-B', cluster.bootstrapServers]);

const answerOf = async (cluster: Cluster, words: string) =>
  Object.values(await command(cluster, words)).join();

async function succeeds(cluster: Cluster, words: string): Promise<string> {
  const { code, stderr, stdout } = await command(cluster, words);
  assert.equal(code, 0, stderr);
  return stdout + stderr;
}

const versionsIn = (state: RegistryState) =>
  state.subjects().flatMap(subject => state.versionsOf(subject, true));

function drawRegistry(random: SeededRandom, firstId: number): RegistryState {
  const state = new RegistryState();
  for (let id = firstId, last = firstId + random.below(12); id < last; id++) {
    const subject = random.pick(['a', 'b', 'c']);
    const references = versionsIn(state)
      .filter(() => random.chance(0.2))
      .map(each => ({ name: String(each.id), subject: each.subject, version: each.version }));
    const version = (state.versionsOf(subject, true).at(-1)?.version ?? 0) + 1 + random.below(2);
    const content = {
      schemaType: 'AVRO',
      schema: `"${id}"`,
      references,
      metadata: undefined,
      ruleSet: undefined,
    } as const;
    state.apply(
      versionRecord({ ...content, subject, version, id, deleted: random.chance(0.2) }, `guid${id}`),
    );
  }
  return state;
}

test('a merge that is interrupted and repeated keeps all ids, the order of versions and the targets of references', async () => {
  const options = { clock: new SimulatedClock(new SimulatedTime()), takesAllSettings: true };
  for (let seed = 1; seed <= 300; seed++) {
    const random = new SeededRandom(seed);
    const [here, there] = [drawRegistry(random, 100), drawRegistry(random, 1)];
    const [own, incoming] = [versionsIn(here), versionsIn(there)];
    for (let count = 0; ; count++) {
      const { collisions, versions } = await planMerge(here, there, options);
      assert.deepEqual([collisions, count <= incoming.length], [[], true], `seed ${seed}`);
      if (versions.length === 0) break;
      // An import writes the highest ids first.
      const written = seed % 2 === 0 ? versions : versions.toReversed();
      for (const each of written.slice(0, 1 + random.below(4))) here.apply(versionRecord(each, each.guid));
    }
    for (const each of own) assert.equal(here.version(each.subject, each.version), each, `seed ${seed}`);
    const copyOf = ({ id }: Version) => [...here.withId('.', id)][0]!;
    for (const each of incoming) {
      const copy = copyOf(each);
      assert.deepEqual(
        [copy.schema, copy.subject, copy.deleted, copy.guid],
        [each.schema, each.subject, each.deleted, each.guid],
      );
      for (const reference of copy.references)
        assert.equal(
          String(here.version(referredSubject(reference, copy.subject), reference.version)!.id),
          reference.name,
        );
      for (const later of incoming.filter(
        other => other.subject === each.subject && other.version > each.version,
      ))
        assert.ok(copyOf(later).version > copy.version, `seed ${seed}`);
    }
  }
});

function stateWith(
  ...versions: readonly [subject: string, version: number, id: number, schema: string, partVersion?: number][]
) {
  const state = new RegistryState();
  for (const [subject, version, id, schema, partVersion = 1] of versions) {
    const references = subject === 'whole' ? [{ name: 'R', subject: 'part', version: partVersion }] : [];
    const content = {
      schemaType: 'AVRO',
      schema,
      references,
      metadata: undefined,
      ruleSet: undefined,
    } as const;
    state.apply(versionRecord({ ...content, subject, version, id, deleted: false }, guidOf(content)));
  }
  return state;
}

const planOf = (here: RegistryState, there: RegistryState, takesAllSettings = true) =>
  planMerge(here, there, { clock: new SimulatedClock(new SimulatedTime()), takesAllSettings });

test('a version that the source has registered again becomes the latest', async () => {
  const here = stateWith(['s', 1, 1, A], ['s', 2, 2, B]);
  const { versions } = await planOf(here, stateWith(['s', 2, 2, B], ['s', 3, 1, A]));
  assert.deepEqual(
    versions.map(({ id, version }) => [version, id]),
    [[3, 1]],
  );
});

test("two registries that merge each other's schemas come to rest, without collisions", async () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = new SeededRandom(seed);
    const pair = [drawRegistry(random, 100), drawRegistry(random, 1)] as const;
    for (let round = 0; round < 3; round++) {
      const plans = [planOf(pair[0], pair[1]), ...(seed % 2 === 0 ? [planOf(pair[1], pair[0])] : [])];
      await Promise.all(plans);
      for (const [at, here] of pair.entries()) {
        const { collisions, versions } = await (plans[at] ?? planOf(here, pair[0]));
        assert.deepEqual([collisions, round === 0 ? [] : versions], [[], []], `seed ${seed}`);
        for (const each of versions) here.apply(versionRecord(each, each.guid));
      }
    }
  }
});

test('references to one id under different numbers are no collision', async () => {
  const here = stateWith(['part', 1, 1, A], ['whole', 1, 2, '"R"']);
  const there = stateWith(['part', 2, 1, A], ['whole', 1, 2, '"R"', 2]);
  const plan = await planOf(here, there);
  // An import also asks for versions that the state has skipped.
  const skipped = { ...there.version('whole', 1)!, subject: 'respelled' };
  assert.deepEqual([plan.collisions, plan.referencesOf(skipped)[0]?.version], [[], 1]);
  assert.equal(plan.referencesOf({ ...skipped, id: 9 })[0]?.version, 2);
  const other = await planOf(here, stateWith(['part', 1, 3, C], ['whole', 1, 2, '"R"']));
  assert.deepEqual(
    other.collisions.map(({ here }) => here.id),
    [2],
  );
});

test('a merge names the GUIDs that mean two schemas, and the settings that it leaves out', async () => {
  const there = stateWith(['part', 1, 1, A], ['whole', 1, 2, '"R"']);
  there.apply({
    key: '{"keytype":"CONFIG","subject":null,"magic":0}',
    value: '{"compatibilityLevel":"FULL"}',
  });
  const plans = [A, C].map(part =>
    planOf(stateWith(['part', 1, 3, part], ['whole', 1, 4, '"R"']), there, false),
  );
  assert.deepEqual(
    (await Promise.all(plans)).map(({ ambiguous, withheld }) => [ambiguous, withheld]),
    [
      [[], ['the whole registry (FULL)']],
      [['whole'], ['the whole registry (FULL)']],
    ],
  );
});

test('an undelete brings the old ids back beside the new ones, and the deletion raises an alert', async context => {
  const { api, cluster } = await startRegistry(context, { console: true });
  await api.register('part', A);
  await api.register('whole', '["null","R"]', { references: [{ name: 'R', subject: 'part', version: 1 }] });
  await api.ok('PUT /config', { compatibility: 'FULL' });
  await succeeds(cluster, 'topic delete _schemas');
  const alerts = async () => await (await fetch(`${cluster.consoleUrl}/api/v1/alerts`)).text();
  await cluster.until(async () => /SchemasTopicDeleted/.test(await alerts()));
  assert.deepEqual(await api.register('part', C), [3, 1]);
  assert.match(
    await succeeds(cluster, 'topic restore _schemas'),
    /Restored 2 versions.*versions of part already/s,
  );
  const schemas = await Promise.all([1, 2, 3].map(id => api.ok(`GET /schemas/ids/${id}`)));
  assert.deepEqual([schemas[0].schema, schemas[1].references[0].version, schemas[2].schema], [A, 2, C]);
  assert.equal((await api.ok('GET /config')).compatibilityLevel, 'FULL');
  assert.doesNotMatch(await succeeds(cluster, 'topic list'), /restored/);
});

test('an unfinished undelete goes on although _schemas is missing again', async context => {
  const { api, cluster } = await startRegistry(context);
  await api.register('s', A);
  await succeeds(cluster, 'topic delete _schemas');
  await succeeds(cluster, 'topic restore _schemas --as _schemas-restored');
  assert.match(await succeeds(cluster, 'topic restore _schemas'), /Restored 1 version/);
  assert.equal((await api.ok('GET /schemas/ids/1')).schema, A);
});

test("a mirror adds its source's schemas to those of the cluster, unless an id has two schemas", async context => {
  const [source, target] = [await startRegistry(context), await startRegistry(context)];
  await source.api.register('s', A);
  await target.api.register('own', C);
  const create = `mirror create m --from ${source.cluster.bootstrapServers}`;
  const refused = await command(target.cluster, create);
  assert.deepEqual(
    [refused.code, /1 \(own here, s there\).*--exclude _schemas/s.test(refused.stderr)],
    [1, true],
  );
  assert.match(refused.stderr, /--exclude 'PATTERN\|_schemas' to keep an earlier pattern/);
  for (const query of ['', '?permanent=true']) await target.api.ok(`DELETE /subjects/own${query}`);
  await target.api.register('own', C);
  await source.api.ok('PUT /mode?force=true', { mode: 'IMPORT' });
  await succeeds(target.cluster, create);
  assert.equal((await target.api.ok('GET /schemas/ids/1')).schema, A);
  await source.api.register('s', B, { id: 7 });
  await target.cluster.until(async () => (await target.api.send('GET /schemas/ids/7')).status === 200, {
    timeout: 20_000,
  });
  assert.deepEqual(await target.api.ok('GET /mode'), { mode: 'READWRITE' });
  assert.ok((await target.api.register('new', '"int"'))[0] > 7);
  const [taken] = await target.api.register('late', '"long"');
  await succeeds(source.cluster, 'topic create orders -p 1 -r 1');
  await source.api.register('other', '"string"', { id: taken });
  const collision = /late here, other there/;
  await target.cluster.until(
    async () =>
      /orders/.test(await answerOf(target.cluster, 'topic list')) &&
      collision.test(await answerOf(target.cluster, 'mirror status m')),
    { timeout: 20_000 },
  );
  const partial = await answerOf(target.cluster, 'mirror promote m --topics orders --timeout 1s');
  assert.deepEqual([collision.test(partial), /leaves out/.test(partial)], [true, false]);
  assert.match(await answerOf(target.cluster, 'mirror failover m'), collision);
  await target.cluster.stop();
});

test('a collision holds up the promotion of some topics, also if its message is too long and is cut', async context => {
  const [source, target] = [await startRegistry(context), await startRegistry(context)];
  await source.api.register('s', A);
  await target.api.register('s', A);
  await succeeds(source.cluster, 'topic create orders -p 1 -r 1');
  await succeeds(target.cluster, `mirror create m --from ${source.cluster.bootstrapServers}`);
  const [taken] = await target.api.register('h'.repeat(MAX_SUBJECT_CHARACTERS), B);
  await source.api.ok('PUT /mode?force=true', { mode: 'IMPORT' });
  await source.api.register('t'.repeat(MAX_SUBJECT_CHARACTERS), C, { id: taken });
  const collision = /1 schema id means other schemas/;
  await target.cluster.until(async () => collision.test(await answerOf(target.cluster, 'mirror status m')), {
    timeout: 20_000,
  });
  assert.match(await answerOf(target.cluster, 'mirror promote m --topics orders --timeout 1s'), collision);
  assert.match(await answerOf(target.cluster, 'mirror failover m'), collision);
  await target.cluster.stop();
});

test('a _schemas that the registry has not created becomes compacted, and stays so', async context => {
  const { api, cluster } = await startRegistry(context);
  await api.ok('GET /subjects');
  await succeeds(cluster, 'topic create _schemas -p 1 -r 1 -c cleanup.policy=delete');
  const { key, value } = versionRecord(
    {
      subject: ':.eu:s',
      version: 1,
      id: 4,
      schemaType: 'AVRO',
      schema: A,
      references: [],
      metadata: undefined,
      ruleSet: undefined,
      deleted: false,
    },
    'guid',
  );
  await cluster.produce('_schemas', [{ key, value }]);
  await cluster.until(async () =>
    /compact/.test(await succeeds(cluster, 'config get topic/_schemas cleanup.policy')),
  );
  assert.match(
    (await command(cluster, 'topic alter _schemas -c cleanup.policy=delete')).stdout,
    /needs cleanup.policy=compact/,
  );
  await succeeds(cluster, 'topic delete _schemas');
  assert.deepEqual(await api.register(':.eu:t', C), [5, 1], 'its ids are not assigned again');
});

test('an import refuses an equivalent of the schema that has the id here, and copies the rest', async context => {
  const [{ api: source }, { api: target }] = [await startRegistry(context), await startRegistry(context)];
  await source.register('s', '{"required":["a","b"]}', { schemaType: 'JSON' });
  await target.register('s', '{"required":["b","a"]}', { schemaType: 'JSON' });
  await source.register('other', A);
  const { code, stderr } = await run(['schema', 'import', source.url, '--registry', target.url]);
  assert.deepEqual(
    [code, /Cannot import version 1 of s: .*id has another schema/.test(stderr)],
    [1, true],
    stderr,
  );
  assert.deepEqual(await target.ok('GET /subjects'), ['other', 's']);
});

test('an import copies the modes of subjects and aliases, and can run again', async context => {
  const [{ api: source }, { api: target }] = [await startRegistry(context), await startRegistry(context)];
  await source.register('s', A);
  await source.ok('PUT /config/s', { compatibility: 'FULL' });
  await source.ok('PUT /config/other', { alias: 's' });
  for (const path of ['/mode/s', '/mode']) await source.ok(`PUT ${path}`, { mode: 'READONLY' });
  for (let round = 0; round < 2; round++) {
    const { code, stderr } = await run(['schema', 'import', source.url, '--registry', target.url]);
    assert.equal(code, 0, stderr);
  }
  assert.deepEqual(
    [
      await target.ok('GET /mode/s'),
      await target.ok('GET /mode'),
      (await target.ok('GET /subjects/other/versions/1')).id,
    ],
    [{ mode: 'READONLY' }, { mode: 'READWRITE' }, 1],
  );
});

/** A cluster whose restore point has two versions of a subject, a setting of another subject, and the topic `orders`. */
async function withBackup(context: TestContext) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-merge-'));
  const url = pathToFileURL(folder).href;
  const { api, cluster } = await startRegistry(context, {
    settings: { 'backup.url': url, 'backup.interval.ms': 250 },
  });
  context.after(() => fs.rmSync(folder, { recursive: true }));
  await api.register('s', A);
  await api.register('s', B);
  await api.ok('PUT /config/t', { compatibility: 'FULL' });
  await succeeds(cluster, 'topic create orders -p 1 -r 1');
  await cluster.until(
    async () => (await command(cluster, `backup restore ${url} --topic orders --as copy`)).code === 0,
  );
  return { api, cluster, restore: `backup restore ${url} --at ${new Date().toISOString()} --execute` };
}

test('a restore brings back a version that was deleted permanently only if _schemas is named', async context => {
  const { api, cluster, restore } = await withBackup(context);
  await succeeds(cluster, 'topic delete orders --purge');
  for (const query of ['', '?permanent=true']) await api.ok(`DELETE /subjects/s/versions/2${query}`);
  assert.match(await succeeds(cluster, `${restore} --skip-existing`), /--topic _schemas adds them/);
  assert.match(await succeeds(cluster, 'topic list'), /orders/);
  assert.deepEqual(await api.ok('GET /subjects/s/versions'), [1]);
  await succeeds(cluster, `${restore} --topic _schemas`);
  assert.deepEqual(await api.ok('GET /subjects/s/versions'), [1, 2]);
});

test('with --skip-existing, a restore goes on with a warning if the cluster is too old to add schemas', async context => {
  const { restore } = await withBackup(context);
  const { api, cluster } = await startRegistry(context);
  await api.register('s', A);
  const { request } = ClusterClient.prototype;
  const older = context.mock.method(
    ClusterClient.prototype,
    'request',
    function (this: ClusterClient, ...args: Parameters<typeof request>) {
      return Reflect.get(args[2], 'registryCall')
        ? Promise.resolve(new Failure(Errors.INVALID_REQUEST, 'This broker does not answer the call'))
        : request.apply(this, args);
    },
  );
  const plan = await command(cluster, restore.replace('--execute', '--dry-run'));
  assert.match(plan.stderr, /release that can't merge schemas.*--skip-schemas/s);
  assert.match(await succeeds(cluster, `${restore} --skip-existing`), /_schemas are not restored/);
  assert.match(await succeeds(cluster, 'topic list'), /orders/);
  // Now the cluster lacks only a setting.
  await api.register('s', B);
  assert.match(await succeeds(cluster, `${restore} --skip-existing`), /_schemas are not restored/);
  older.mock.restore();
  await succeeds(cluster, `${restore} --skip-existing`);
  assert.equal((await api.ok('GET /config/t')).compatibilityLevel, 'FULL');
});
