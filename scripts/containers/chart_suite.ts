/* The tests build on each other: one release is installed, updated, enlarged and installed again. */
import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { VERSION } from '../../src/model/version.ts';
import { certificatesFor } from './certificates.ts';
import { api, CORE, startKubernetes } from './kubernetes.ts';
import { NETWORK, PodRunner } from './pod_runner.ts';
import { cleanUp, eventually, exec, HERE, IMAGE, logsOf, podman, workPath, writeFolder } from './podman.ts';

const CHART = workPath(`release/odradek-chart-${VERSION}.tgz`);
const DOMAIN = 'odradek-nodes.default.svc.cluster.local';
const SECURED = ['tls.existingSecret=tls', 'auth.existingSecret=users', 'external.enabled=true'];
const tls = certificatesFor(`*.${DOMAIN}`, '127.0.0.1');
let runner: PodRunner;

const helm = (command: string, ...values: string[]) =>
  exec('helm', ...command.split(' '), 'odradek', CHART, ...values.map(value => `--set=${value}`));
const inside = (...args: string[]) => podman('exec', 'odradek-0', 'odradek', ...args);

function outside(user: string, ...args: string[]): Promise<string> {
  const settings = [
    'security.protocol=SASL_SSL',
    `ssl.ca.location=${writeFolder('client', { ca: tls.ca })}/ca`,
    'sasl.mechanism=SCRAM-SHA-512',
    `sasl.username=${user}`,
    `sasl.password=of-${user}`,
  ];
  return exec(
    'bin/odradek',
    ...args,
    '-b',
    '127.0.0.1:30092',
    ...settings.flatMap(setting => ['-X', setting]),
  );
}

/** Asks the schema registry of a pod from another pod. With a schema, registers it. @returns status and body */
function askRegistry(
  origin: string,
  { login, schema }: { readonly login?: string; readonly schema?: string } = {},
): Promise<string> {
  const request = {
    ...(schema === undefined ? {} : { method: 'POST', body: JSON.stringify({ schema }) }),
    headers: {
      'content-type': 'application/json',
      ...(login === undefined ? {} : { authorization: `Basic ${btoa(login)}` }),
    },
  };
  const url = `${origin}.${DOMAIN}:8081/subjects/notes-value/versions`;
  const program = `fetch('${url}', ${JSON.stringify(request)}).then(async r => console.log(r.status, await r.text()))`;
  const trust = `echo '${tls.ca}' > /tmp/ca && NODE_EXTRA_CA_CERTS=/tmp/ca exec node -e "$0"`;
  return podman('run', '--rm', `--network=${NETWORK}`, IMAGE, 'sh', '-c', trust, program);
}

/**
 * By default a throttle lets the bytes of ten seconds pass at once, and it never holds up the first fetch, which takes 1 MiB
 * of each partition. Each is more than the backlog of a restart.
 */
const SHORT_BURSTS = [
  'config.replication\\.quota\\.window\\.num=2',
  'config.replica\\.fetch\\.max\\.bytes=100000',
];

/** Installs or upgrades without the pause between pods, so that only the probe protects writes. */
async function deploy(...values: string[]): Promise<void> {
  await helm(
    'upgrade --install',
    'minReadySeconds=0',
    'schemaRegistry.enabled=true',
    ...SHORT_BURSTS,
    ...values,
  );
  await eventually(async () => {
    type StatefulSet = Record<'metadata' | 'spec' | 'status', Record<string, unknown>>;
    const { metadata, spec, status } = await api<StatefulSet>(
      'GET',
      '/apis/apps/v1/namespaces/default/statefulsets/odradek',
    );
    assert.deepEqual(
      [
        status['observedGeneration'],
        status['readyReplicas'],
        status['updatedReplicas'],
        status['currentRevision'],
      ],
      [metadata['generation'], spec['replicas'], spec['replicas'], status['updateRevision']],
    );
  });
}

/** Runs an update while a client in the pods' network writes. @returns the client's report */
async function underLoad(security: object, update: () => Promise<void>): Promise<string> {
  const options = JSON.stringify({
    brokers: [0, 1, 2].map(id => `odradek-${id}.${DOMAIN}:9092`),
    ...security,
  });
  const volumes = [`-v=${HERE}/load.cjs:/load.cjs:ro`, `-v=${path.resolve('node_modules')}:/node_modules:ro`];
  const load = await podman(
    'run',
    '--detach',
    `--network=${NETWORK}`,
    ...volumes,
    IMAGE,
    'node',
    '/load.cjs',
    options,
  );
  await eventually(async () => assert.match(await logsOf(load), /writing/));
  runner.exits.length = 0;
  await update();
  await podman('stop', '--time=90', load);
  const report = await logsOf(load);
  assert.equal(await podman('wait', load), '0', report);
  assert.doesNotMatch(report, /fewer in-sync replicas/);
  assert.deepEqual(new Set(runner.exits), new Set(['0']));
  return report;
}

before(async () => {
  await startKubernetes();
  await podman('network', 'create', NETWORK);
  runner = new PodRunner();
});
after(async () => {
  try {
    await runner.stop();
  } finally {
    await cleanUp();
  }
});

test('the templates have no random values, and refuse wrong ones', async () => {
  const all = [...SECURED, 'serviceMonitor.enabled=true'];
  const rendered = await helm('template', ...all);
  assert.match(rendered, /kind: ServiceMonitor/);
  assert.equal(await helm('template', ...all), rendered);
  await assert.rejects(helm('template', 'replica=3'), /replica/);
  await assert.rejects(helm('template', 'replicas=2'), /at least controllers/);
  await assert.rejects(helm('template', 'external.enabled=true'), /auth.existingSecret/);
  await assert.rejects(helm('template', ...SECURED, 'external.type=LoadBalancer'), /external.hosts/);
  await assert.rejects(helm('template', ...SECURED, 'external.firstNodePort=32766'), /room for 3 ports/);
  await assert.rejects(helm('template', 'tls.combinedKey=both.pem'), /tls.existingSecret/);
  await assert.rejects(helm('template', 'podLabels.app\\.kubernetes\\.io/name=z'), /podLabels/);
  await assert.rejects(helm('template --set-json=config.a=9223372036854775807'), /in quotes/);
  assert.match(await helm('template', 'podLabels.a=1'), /"a": "1"/);
  assert.match(await helm('template', 'fullnameOverride=log'), /serviceName: log-nodes/);
  assert.match(rendered, /initialDelaySeconds: 30/);
});

test('three nodes start under the restricted profile, and one may be evicted', async () => {
  await deploy();
  assert.equal((await inside('broker', 'list')).match(/zone-\d/g)?.length, 3);
  const budget = '/apis/policy/v1/namespaces/default/poddisruptionbudgets/odradek';
  await eventually(async () =>
    assert.match(JSON.stringify(await api('GET', budget)), /"disruptionsAllowed":1/),
  );
});

test('a rolling update waits for replicas, and no write fails', async context => {
  // The throttle makes the backlog of a restarted node last for seconds.
  await inside(
    'topic',
    'create',
    'orders',
    '--partitions',
    '3',
    '-c',
    'follower.replication.throttled.replicas=*',
  );
  await inside('config', 'set', 'broker', 'follower.replication.throttled.rate=600000');
  context.diagnostic(await underLoad({}, () => deploy('config.log\\.retention\\.ms=604800000')));
  assert.equal(runner.exits.length, 3);
  assert.match([...runner.refusals].join(), /must still catch up/);
});

test('a fourth broker joins without a restart, and unsafe upgrades are refused', async () => {
  runner.exits.length = 0;
  await deploy('config.log\\.retention\\.ms=604800000', 'replicas=4');
  assert.equal((await inside('broker', 'list')).match(/zone-\d/g)?.length, 4);
  assert.deepEqual(runner.exits, []);
  await assert.rejects(helm('upgrade', 'replicas=3'), /broker drain/);
  await assert.rejects(helm('upgrade', 'replicas=5', 'controllers=5'), /keep it at 3/);
  await assert.rejects(helm('upgrade', 'replicas=4', ...SECURED), /running nodes use PLAINTEXT/);
});

test('a new installation on the kept volumes has records and schemas, with TLS, users and outside access', async () => {
  await inside('topic', 'create', 'notes');
  await inside('produce', 'notes', '--value', 'kept');
  assert.match(await askRegistry('http://odradek-1', { schema: '"string"' }), /^200 /);
  await exec('helm', 'uninstall', 'odradek');
  await eventually(async () => assert.deepEqual((await api<{ items: [] }>('GET', `${CORE}/pods`)).items, []));
  const secrets = {
    tls: {
      'ca.crt': tls.ca,
      'tls.crt': tls.certificate,
      'tls.key': tls.key,
      both: tls.key + tls.certificate,
    },
    users: {
      admin: 'admin:of-admin',
      users: 'ann:of-ann\nbob:of-bob\n',
      'node-password': 'a "quoted" \\ $word',
      'session-secret': 'a secret for the sessions of the console',
    },
  };
  for (const [name, stringData] of Object.entries(secrets))
    await api('POST', `${CORE}/secrets`, { metadata: { name }, stringData });
  await deploy('replicas=4', ...SECURED);
  assert.match(await outside('bob', 'consume', 'notes', '--from-beginning', '--max-messages', '1'), /kept/);
  assert.equal(await askRegistry('https://odradek-2', { login: 'bob:of-bob' }), '200 [1]');
  assert.match(await askRegistry('https://odradek-2'), /^401 /);
  await assert.rejects(outside('nobody', 'topic', 'list'));
  await outside('admin', 'acl', 'remove', '--principal', '*', '--execute');
  await assert.rejects(outside('bob', 'topic', 'create', 'other'));
});

test('a rolling update with TLS and users fails no write', async context => {
  const security = {
    ssl: { ca: tls.ca },
    sasl: { mechanism: 'scram-sha-512', username: 'admin', password: 'of-admin' },
  };
  context.diagnostic(
    await underLoad(security, () => deploy('replicas=4', ...SECURED, 'tls.combinedKey=both')),
  );
  assert.equal(runner.exits.length, 4);
});
