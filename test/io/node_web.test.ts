import assert from 'node:assert/strict';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { pemOf } from '../../src/cli/secure/certificates.ts';
import { NodeWeb } from '../../src/io/node_web.ts';
import { NetworkError } from '../../src/model/ports.ts';
import { clientSettings, identity } from './tls/tls_files.ts';

const web = new NodeWeb();
const limits = { timeoutMs: 5_000, maxBytes: 100 };

test('documents come from servers', async t => {
  const server = http.createServer(async (request, response) => {
    let body = '';
    for await (const chunk of request) body += chunk;
    if (request.url === '/moved') response.writeHead(302, { location: '/echo' }).end();
    else if (request.url === '/large') response.end('x'.repeat(101));
    else if (request.url === '/echo') response.end(`${request.method} ${request.headers['x-test']} ${body}`);
    // Other requests are never answered.
  });
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve));
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const headers = { 'x-test': 'a' };
  assert.deepEqual(await web.request({ url: `${url}/echo`, headers, ...limits }), {
    status: 200,
    text: 'GET a ',
  });
  const posted = await web.request({ url: `${url}/echo`, headers, body: 'b=1', ...limits });
  assert.equal(posted.text, 'POST a b=1');
  assert.equal((await web.request({ url: `${url}/moved`, ...limits })).status, 302);
  await assert.rejects(web.request({ url: `${url}/large`, ...limits }), /larger than 100 bytes/);
  await assert.rejects(web.request({ url: `${url}/silent`, ...limits, timeoutMs: 50 }), NetworkError);
  server.closeAllConnections();
  await new Promise(resolve => server.close(resolve));
  await assert.rejects(web.request({ url: `${url}/echo`, ...limits }), NetworkError);
});

test('documents come from files', async t => {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-'));
  t.after(() => fs.rmSync(directory, { recursive: true }));
  const file = path.join(directory, 'a key.json');
  const url = pathToFileURL(file).href;
  await assert.rejects(web.request({ url, ...limits }), NetworkError);
  fs.writeFileSync(file, 'é'.repeat(50));
  assert.deepEqual(await web.request({ url, ...limits }), { status: 200, text: 'é'.repeat(50) });
  fs.appendFileSync(file, 'x');
  await assert.rejects(web.request({ url, ...limits }), /larger than 100 bytes/);
  await assert.rejects(web.request({ url: pathToFileURL(directory).href, ...limits }), NetworkError);
});

test('a server with its own CA is trusted by the TLS settings of the request', async t => {
  const pem = pemOf(identity('provider'));
  const server = https.createServer({ key: pem, cert: pem }, (_, response) => response.end('keys'));
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  assert.equal((await web.request({ url, tls: clientSettings(), ...limits })).text, 'keys');
  const others = clientSettings({ 'ssl.truststore.certificates': pemOf(identity('Other', [])) });
  for (const tls of [undefined, others]) {
    await assert.rejects(web.request({ url, tls, ...limits }), /ssl.truststore.location in sasl.jaas.config/);
  }
});
