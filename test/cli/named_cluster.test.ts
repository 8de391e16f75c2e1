/* `alert`, `schema` and records with schemas act on the cluster whose brokers were named. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import http from 'node:http';
import net, { type AddressInfo } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { after, before, type TestContext, test } from 'node:test';
import type { CommandContext } from '../../src/cli/command_context.ts';
import { defaultClientSettings } from '../../src/cli/connection/client_settings.ts';
import { chooseUrls, needsHttps } from '../../src/cli/connection/service_choice.ts';
import { serveHttp } from '../../src/cli/node/serve_http.ts';
import { RegistryApi } from '../../src/cli/schema/registry_api.ts';
import { certificatePemOf, makeIdentity, pemOf } from '../../src/cli/secure/certificates.ts';
import { type Listen, OdradekNode } from '../../src/node/odradek_node.ts';
import { parseHttpAddress } from '../../src/settings/address.ts';
import { startCluster } from '../../src/testing/index.ts';
import { run } from '../support/command_line.ts';
import { RealBroker, realPorts } from '../support/real_broker.ts';

const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-named-'));
let node: RealBroker;
let profile: string[];
let withCertificate: string[];
let schemaFile: string;
/** A server of another cluster, with the requests that it got. */
const stranger = { requests: [] as string[], port: 0, server: http.createServer() };

function write(name: string, content: string): string {
  fs.writeFileSync(path.join(folder, name), content);
  return path.join(folder, name).replaceAll('\\', '/');
}

const portOf = (listener: string) => node.broker.listeners.find(({ name }) => name === listener)!.port;

async function listening(server: net.Server): Promise<number> {
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve));
  return (server.address() as AddressInfo).port;
}

before(async () => {
  const common = { days: 1, nowMs: Date.now() };
  const authority = makeIdentity({ ...common, name: 'test', hosts: [] });
  const identity = write(
    'node.pem',
    pemOf(makeIdentity({ ...common, name: 'node', hosts: ['127.0.0.1'] }, authority)),
  );
  const ca = certificatePemOf(authority.certificate);
  const addresses = [{ host: '127.0.0.1', port: 0, isSecure: true }];
  const listen: Listen = (loadApp, tls) =>
    serveHttp({ addresses, loadApp, tls, logger: realPorts.logger, isConfigured: true });
  node = await RealBroker.start(
    [
      'listeners=PLAINTEXT://127.0.0.1:0,CLIENTS://127.0.0.1:0,MUTUAL://127.0.0.1:0,CONTROLLER://127.0.0.1:0',
      'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CLIENTS:SASL_SSL,MUTUAL:SSL,CONTROLLER:PLAINTEXT',
      'sasl.enabled.mechanisms=SCRAM-SHA-512',
      'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users=User:ANONYMOUS;User:CN=node',
      'first.admin=alice:pencil',
      'schema.registry.listeners=https://127.0.0.1:0',
      'ssl.client.auth=required',
      'ssl.keystore.type=PEM',
      `ssl.keystore.location=${identity}`,
      'ssl.truststore.type=PEM',
      `ssl.truststore.location=${write('ca.pem', ca)}`,
    ],
    { listenHttp: listen, listenRegistry: listen },
  );
  const trust = `ssl.truststore.certificates=${ca.replaceAll('\n', '\\n')}`;
  const profileOf = (listener: string, ...lines: string[]) => [
    '--profile',
    write(listener, [`bootstrap.servers=127.0.0.1:${portOf(listener)}`, trust, ...lines].join('\n')),
  ];
  const login = ['sasl.mechanism=SCRAM-SHA-512', 'sasl.username=alice', 'sasl.password=pencil'];
  profile = profileOf('CLIENTS', 'security.protocol=SASL_SSL', ...login);
  withCertificate = profileOf('MUTUAL', 'security.protocol=SSL', `ssl.keystore.location=${identity}`);
  schemaFile = write('order.avsc', '{"type":"record","name":"Order","fields":[{"name":"id","type":"int"}]}');
  stranger.server.on('request', ({ headers, url }, response) => {
    stranger.requests.push(`${url} ${headers.authorization}`);
    response.end(url?.startsWith('/subjects') ? '[]' : '{"node":{"clusterId":"other"},"silences":[]}');
  });
  stranger.port = await listening(stranger.server);
});

after(async () => {
  stranger.server.close();
  await node.stop();
  fs.rmSync(folder, { recursive: true });
});

async function output(args: readonly string[], options = {}): Promise<string> {
  const { code, stderr, stdout } = await run(args, options);
  assert.equal(code, 0, stderr);
  return stdout;
}

async function refusal(args: readonly string[], options = {}): Promise<string> {
  const { code, stderr, stdout } = await run(args, options);
  assert.notEqual(code, 0, stdout);
  return stderr;
}

test('the profile of the brokers serves alerts, schemas and records with schemas', async () => {
  assert.match(await output(['alert', 'rules', ...profile]), /BrokerDown/);
  await output(['schema', 'register', 'orders-value', schemaFile, ...profile]);
  assert.match(await output(['schema', 'list', ...withCertificate]), /orders-value/);
  await output(['produce', 'orders', '--value-subject', ...profile], { input: '{"id":7}\n' });
  assert.equal(await output(['consume', 'orders', '-e', '--decode', ...profile]), '{"id":7}\n');
  assert.equal(await output(['consume', 'orders', '-e', '-f', '%v{hex}', ...profile]), '00000000010e');
});

test('a console that does not take the login of the brokers names its own setting', async () => {
  assert.match(await refusal(['alert', 'list', ...withCertificate]), /needs a login\. Set http\.basic\.auth/);
});

test('a missing ACL is named as such, also by the registry', async () => {
  await output(['user', 'add', 'bob', ...profile], { input: 'crayon-and-paper\n' });
  const asBob = [...profile, '-X', 'sasl.username=bob', '-X', 'sasl.password=crayon-and-paper'];
  for (const words of ['topic describe orders', 'topic offsets orders', 'consume orders', 'broker drain 1'])
    assert.match(
      await refusal([...words.split(' '), ...asBob]),
      /(not authorized|needs the right).*\nTry: the user lacks an ACL/,
    );
  assert.match(
    await refusal(['produce', 'orders', '--value-subject', ...asBob]),
    /bob needs the right READ or WRITE/,
  );
});

test('a user who may not see all topics is not told that a broker can go, or that there are none', async () => {
  await output(['user', 'add', 'carol', ...profile], { input: 'chalk-and-board\n' });
  const allow = (...words: string[]) =>
    output(['acl', 'add', '--allow-principal', 'User:carol', ...words, ...profile]);
  await allow('--cluster', '--operation', 'all');
  const asCarol = [...profile, '-X', 'sasl.username=carol', '-X', 'sasl.password=chalk-and-board'];
  assert.match(await refusal(['broker', 'drain', '1', ...asCarol]), /right DESCRIBE on all topics/);
  assert.match(await output(['topic', 'list', ...asCarol]), /no topics that this user may describe/);
  const preview = await run(['config', 'set', 'brokers', 'log.retention.ms=1', '--dry-run', ...asCarol]);
  assert.match(preview.stderr, /Cannot tell how much this would delete: .*DESCRIBE on all topics/);
  await allow('--topic', '*', '--operation', 'describe');
  assert.match(await output(['broker', 'drain', '1', ...asCarol]), /orders-0/);
  await output([
    'acl',
    'add',
    '--deny-principal',
    'carol',
    '--topic',
    'orders',
    '--operation',
    'all',
    ...profile,
  ]);
  assert.match(await refusal(['broker', 'drain', '1', ...asCarol]), /right DESCRIBE on all topics/);
});

test('alert list names the nodes whose alerts are missing', async context => {
  const missingNodes = [{ id: 3, problem: 'it does not answer' }];
  const server = http.createServer((_request, response) => {
    response.end(JSON.stringify({ alerts: [], missingNodes, sinks: [] }));
  });
  context.after(() => void server.close());
  const { stderr } = await run(['alert', 'list', '--http', `127.0.0.1:${await listening(server)}`]);
  assert.match(stderr, /The alerts of node 3 are missing: it does not answer/);
});

async function forward(context: TestContext, port: number): Promise<number> {
  const tunnel = net.createServer(near => {
    const far = net.connect(port, '127.0.0.1');
    near.on('error', () => far.destroy()).pipe(far);
    far.on('error', () => near.destroy()).pipe(near);
  });
  context.after(() => void tunnel.close());
  return await listening(tunnel);
}

test("through a tunnel, the broker's loopback addresses are not followed", async context => {
  const through = [...profile, '-B', `127.0.0.1:${await forward(context, portOf('CLIENTS'))}`];
  assert.match(await refusal(['alert', 'list', ...through]), /would lead to this machine.*Set http\.url/);
  assert.match(
    await refusal(['schema', 'list', ...through]),
    /would lead to this machine.*Set schema\.registry\.url/,
  );
});

test('an address of another cluster gets no login, and an explicit one not that of the brokers', async context => {
  const url = `http://127.0.0.1:${stranger.port}`;
  context.mock.getter(OdradekNode.prototype, 'httpAddresses', () => [parseHttpAddress(url)]);
  assert.match(await refusal(['alert', 'silence', ...profile]), /belongs to the cluster other, not to /);
  await output(['alert', 'silence', '--http', url, ...profile]);
  await output(['schema', 'list', '--registry', url, ...profile]);
  assert.deepEqual(stranger.requests, [
    '/api/v1/me undefined',
    '/api/v1/silences undefined',
    '/subjects?deleted=false undefined',
  ]);
});

test('nothing falls back to this machine, however the cluster is named', async () => {
  const closed = net.createServer();
  const address = `127.0.0.1:${await listening(closed)}`;
  closed.close();
  const elsewhere = `http://127.0.0.1:${stranger.port}`;
  const ways = [
    [['-B', address], { ODRADEK_HTTP: elsewhere, ODRADEK_SCHEMA_REGISTRY_URL: elsewhere }],
    [['-X', `bootstrap.servers=${address}`], {}],
    [[], { ODRADEK_BOOTSTRAP_SERVERS: address }],
  ] as const;
  for (const [options, environment] of ways) {
    for (const noun of ['alert', 'schema'])
      assert.match(
        await refusal([noun, 'list', ...options], { environment }),
        /Cannot find .*ECONNREFUSED.*Set \S+\.url/,
      );
  }
  assert.match(
    await refusal(['schema', 'list', '-X', 'http.url=https://log1.invalid:9080']),
    /name neither the schema registry/,
  );
});

test('a cluster in memory tells where its registry is', async context => {
  const cluster = await startCluster({ brokers: 3, schemaRegistry: true });
  context.after(() => cluster.stop());
  const brokers = ['-B', cluster.bootstrapServers];
  await output(['schema', 'register', 'orders-value', schemaFile, ...brokers]);
  assert.match(await output(['schema', 'list', ...brokers]), /orders-value/);
});

test('records use the default registry beside the default brokers, whichever console is named', async () => {
  const settings = { ...defaultClientSettings(), http: { url: 'https://log1.invalid:9080' } };
  const context = { settings: async () => settings } as unknown as CommandContext;
  assert.ok((await RegistryApi.forRecords(context)) instanceof RegistryApi);
});

test('consume ends when another cluster has taken the address of its own', async context => {
  for (const options of [[], ['-g', 'readers'], ['--share', 'queue']]) {
    const first = await startCluster({ topics: ['orders'] });
    const address = first.bootstrapServers;
    await output(['config', 'set', 'group/queue', 'share.auto.offset.reset=earliest', '-B', address]);
    await output(['produce', 'orders', '-B', address], { input: 'old\n' });
    let hasRead = false;
    const reading = refusal(['consume', 'orders', '--timeout-ms', '30000', ...options, '-B', address], {
      interruptWhen(stdout: string) {
        hasRead = stdout === 'old\n';
        return false;
      },
    });
    await first.until(() => hasRead).finally(() => first.stop());
    const second = await startCluster({ port: Number(address.split(':')[1]), topics: ['orders'] });
    context.after(() => second.stop());
    assert.match(await reading, /now belongs to another cluster.*run the command again\s*$/s);
  }
});

test("a remote broker's address must be as protected as the broker's connection", () => {
  const place = {
    advertised: { host: 'log1', port: 9092 },
    reached: { host: 'balancer', port: 9092 },
    isLocal: false,
  };
  const urls = (address: string, isHttpsNeeded: boolean) =>
    chooseUrls([parseHttpAddress(address)!], place, { isHttpsNeeded }).urls;
  assert.deepEqual(urls('https://:9080', true), ['https://balancer:9080', 'https://log1:9080']);
  assert.deepEqual(urls('http://log1:9080', false), ['http://log1:9080']);
  assert.deepEqual(urls('http://log1:9080', true), []);
  assert.deepEqual(urls('https://localhost:9080', false), []);
  const needs = (mechanism: 'PLAIN' | 'SCRAM-SHA-512', hasOwnLogin: boolean) =>
    needsHttps({ sasl: { mechanism, username: 'alice', password: 'pencil' } }, { hasOwnLogin });
  assert.deepEqual(
    [needs('SCRAM-SHA-512', false), needs('SCRAM-SHA-512', true), needs('PLAIN', false)],
    [true, false, false],
  );
});

test("on a broker's own machine, plain HTTP on all interfaces is reached at loopback", () => {
  const broker = { host: 'log1', port: 9092 };
  const urls = (address: string, isHttpsNeeded: boolean) =>
    chooseUrls(
      [parseHttpAddress(address)!],
      { advertised: broker, reached: broker, isLocal: true },
      { isHttpsNeeded },
    ).urls;
  assert.deepEqual(urls('http://:9080', false), ['http://127.0.0.1:9080', 'http://log1:9080']);
  assert.deepEqual(urls('http://0.0.0.0:9080', true), ['http://127.0.0.1:9080']);
  assert.deepEqual(urls('https://:9080', true), ['https://log1:9080']);
});
