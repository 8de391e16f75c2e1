/* Hosts end in `.invalid`, so only the test's proxy on loopback can reach them. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { pipeline } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { pemOf } from '../../src/cli/secure/certificates.ts';
import { findProxy } from '../../src/io/stores/find_proxy.ts';
import { identity } from '../io/tls/tls_files.ts';
import { check, listen, MockBucket, openStore } from './mock_bucket.ts';
import { kindOf } from './store_contract.ts';

const [PLAIN, SECURE] = [{ endpoint: 'http://s3.invalid' }, { endpoint: 'https://s3.invalid' }];
const LOGIN = 'me:hunter2%40';
const AUTHORIZATION = `Basic ${btoa('me:hunter2@')}`;

/** Replaces the variables of proxies and of AWS. */
function setEnvironment(variables: Record<string, string>): void {
  for (const name of Object.keys(process.env)) {
    if (/_proxy$|^AWS_|^NODE_TLS/i.test(name)) delete process.env[name];
  }
  const noFiles = { AWS_CONFIG_FILE: os.devNull, AWS_SHARED_CREDENTIALS_FILE: os.devNull };
  Object.assign(process.env, { AWS_EC2_METADATA_DISABLED: 'true', ...noFiles, ...variables });
}

/** A proxy that needs a login. It answers plain requests itself, and leads each tunnel to a server with TLS. */
async function startProxy(t: TestContext, serve: http.RequestListener) {
  const pem = pemOf(identity('s3', ['s3.invalid']));
  const securePort = await listen(t, https.createServer({ key: pem, cert: pem }, serve));
  const targets: string[] = [];
  const admits = ({ headers, url = '' }: http.IncomingMessage) => {
    targets.push(url);
    return headers['proxy-authorization'] === AUTHORIZATION;
  };
  const proxy = http.createServer((request, response) =>
    admits(request) ? serve(request, response) : response.writeHead(407).end('Log in'),
  );
  proxy.on('connect', (request, client) => {
    if (!admits(request)) return client.end('HTTP/1.1 407 Log in\r\ncontent-length: 0\r\n\r\n');
    client.write('HTTP/1.1 200 OK\r\n\r\n');
    return pipeline(client, net.connect(securePort, '127.0.0.1'), client, () => {});
  });
  return { address: `127.0.0.1:${await listen(t, proxy)}`, targets };
}

test('NO_PROXY, loopback and link-local addresses get no proxy', () => {
  const proxyOf = (url: string) => findProxy(new URL(url))?.origin;
  const proxies = { HTTP_PROXY: 'plain.invalid:1', https_proxy: 'https://secure.invalid:2' };
  for (const name of ['NO_PROXY', 'no_proxy']) {
    setEnvironment({ ...proxies, [name]: 's3.invalid, .inside.invalid,port.invalid:9000' });
    assert.equal(proxyOf('http://port.invalid'), 'http://plain.invalid:1');
    assert.equal(proxyOf('https://outside.invalid'), 'https://secure.invalid:2');
    const exempt = ['s3.invalid', 'bucket.s3.invalid', 'a.inside.invalid', 'port.invalid:9000'];
    const local = ['localhost', '127.0.0.1:9000', '[::1]', '169.254.0.1', '[fe80::1]', '[fd00:ec2::1]'];
    for (const host of [...exempt, ...local]) assert.equal(proxyOf(`http://${host}`), undefined, host);
  }
  setEnvironment({ ALL_PROXY: 'socks5://all.invalid', HTTP_PROXY: 'plain.invalid' });
  assert.equal(proxyOf('https://s3.invalid'), undefined);
});

test('plain requests go to http_proxy', async t => {
  const { address, targets } = await startProxy(t, new MockBucket().serve);
  setEnvironment({ http_proxy: `http://${LOGIN}@${address}` });
  assert.equal(await check(openStore(t, PLAIN)), undefined);
  assert.ok(targets.every(target => target.startsWith('http://s3.invalid/bucket/')));
});

test('requests with TLS share a tunnel of HTTPS_PROXY, and verify the store', async t => {
  const { address, targets } = await startProxy(t, new MockBucket().serve);
  setEnvironment({ HTTPS_PROXY: `${LOGIN}@${address}`, NODE_TLS_REJECT_UNAUTHORIZED: '0' });
  assert.equal(await check(openStore(t, SECURE)), undefined);
  assert.deepEqual(targets, ['s3.invalid:443']);
  setEnvironment({ HTTPS_PROXY: `${LOGIN}@${address}` });
  assert.match(String(await openStore(t, SECURE).get('a')), /NODE_EXTRA_CA_CERTS/);
});

test('more calls than connections all get a tunnel with TLS', async t => {
  const { address } = await startProxy(t, new MockBucket().serve);
  setEnvironment({ HTTPS_PROXY: `${LOGIN}@${address}`, NODE_TLS_REJECT_UNAUTHORIZED: '0' });
  const store = openStore(t, SECURE);
  const results = await Promise.all(Array.from({ length: 60 }, (_, at) => store.get(`${at}`)));
  assert.deepEqual(results.map(kindOf), Array(60).fill('missing'));
});

test('errors name the proxy, and never its password', async t => {
  const { address } = await startProxy(t, request => request.resume());
  const broken = http.createServer().on('connection', socket => socket.destroy());
  const brokenAddress = `127.0.0.1:${await listen(t, broken)}`;
  for (const [proxy, kind, message, timeoutMs] of [
    [`me:hunter2@${address}`, 'refused', `through the proxy http://${address}: HTTP 407.*user and password`],
    [`${LOGIN}@${brokenAddress}`, 'unavailable', `through the proxy http://${brokenAddress}: `],
    [`${LOGIN}@${address}`, 'unavailable', `through the proxy http://${address}: no answer within`, 500],
    [`socks5://${LOGIN}@${address}`, 'refused', 'HTTPS?_PROXY is not'],
    [`http://me:hunter2%@${address}`, 'refused', 'HTTPS?_PROXY is not'],
    [`http://hunter2:1#x@${address}`, 'refused', 'HTTPS?_PROXY is not'],
  ] as const) {
    setEnvironment({ HTTP_PROXY: proxy, HTTPS_PROXY: proxy, NODE_TLS_REJECT_UNAUTHORIZED: '0' });
    for (const location of [PLAIN, SECURE]) {
      const failure = await openStore(t, location, timeoutMs).put('a', Buffer.alloc(100_000));
      assert.match(String(failure), new RegExp(message));
      assert.equal(kindOf(failure), kind);
      assert.doesNotMatch(String(failure), /hunter2/);
    }
  }
});

test("a container's credentials come directly, and those of a web identity through the proxy", async t => {
  const keys = { AccessKeyId: 'role', SecretAccessKey: 'dummy', Expiration: '2100-01-01T00:00:00Z' };
  const elements = Object.entries(keys).map(([name, value]) => `<${name}>${value}</${name}>`);
  const result = `<AssumeRoleWithWebIdentityResult><Credentials>${elements.join('')}</Credentials></AssumeRoleWithWebIdentityResult>`;
  const bucket = new MockBucket(({ url }) =>
    url.host === 'sts.invalid' ? [200, `<Response>${result}</Response>`] : undefined,
  );
  const agent = http.createServer((_, response) => response.end(JSON.stringify({ ...keys, Token: 't' })));
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-proxy-'));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  fs.writeFileSync(path.join(folder, 'token'), 'dummy');
  const container = { AWS_CONTAINER_CREDENTIALS_FULL_URI: `http://127.0.0.1:${await listen(t, agent)}` };
  const webIdentity = {
    AWS_WEB_IDENTITY_TOKEN_FILE: path.join(folder, 'token'),
    AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/dummy',
    AWS_ENDPOINT_URL_STS: 'http://sts.invalid',
  };
  for (const [source, hosts] of [
    [container, ['s3.invalid']],
    [webIdentity, ['sts.invalid', 's3.invalid']],
  ] as const) {
    const { address, targets } = await startProxy(t, bucket.serve);
    setEnvironment({ HTTP_PROXY: `${LOGIN}@${address}`, ...source });
    assert.equal(kindOf(await openStore(t, { ...PLAIN, credentials: undefined }).get('a')), 'missing');
    assert.deepEqual(
      targets.map(target => new URL(target).host),
      hosts,
    );
    assert.match(String(bucket.requests.at(-1)?.headers.authorization), /Credential=role\//);
  }
});
