import assert from 'node:assert/strict';
import http from 'node:http';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { afterEach, test } from 'node:test';
import { certificatePemOf, keyPemOf } from '../../src/cli/secure/certificates.ts';
import type { ClusterClient } from '../../src/client/cluster_client.ts';
import type { ConsoleNode } from '../../src/console/console_node.ts';
import { PeerNodes } from '../../src/console/peer_nodes.ts';
import { failed } from '../../src/model/failure.ts';
import { asNodeId } from '../../src/model/ids.ts';
import type { TlsSettings } from '../../src/model/security.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { clientSettings, identity } from '../io/tls/tls_files.ts';
import { ImageBuilder } from '../support/image_builder.ts';
import { until } from '../support/until.ts';

const CLUSTER = 'a-cluster';
const consoles: http.Server[] = [];

afterEach(() => {
  for (const server of consoles.splice(0)) {
    server.close();
    server.closeAllConnections();
  }
});

/** The console of broker 2, which answers with `status`. */
async function consoleOf(id: number, secure?: https.ServerOptions) {
  const state = { status: 200, id, asked: 0, last: '' };
  const answer: http.RequestListener = ({ headers, method, url }, response) => {
    state.last = `${method} ${url} ${headers.cookie}`;
    state.asked++;
    response.writeHead(state.status, { 'content-type': 'application/json' });
    response.end(JSON.stringify({ node: { id: state.id, clusterId: CLUSTER } }));
  };
  const server = secure === undefined ? http.createServer(answer) : https.createServer(secure, answer);
  consoles.push(server);
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve));
  const address = `${secure === undefined ? 'http' : 'https'}://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { state, address };
}

/** Node 1, which has just learned of broker 2. */
function watched(address: string, tls?: TlsSettings, token?: string) {
  const time = new SimulatedTime();
  const builder = new ImageBuilder().broker(1).broker(2);
  const client = {
    request: async () => ({
      results: [
        {
          resourceType: 4,
          resourceName: '2',
          errorCode: 0,
          configs: [{ name: 'http.listeners', value: address, synonyms: [] }],
        },
      ],
    }),
  } as unknown as ClusterClient;
  const node = {
    ports: { clock: new SimulatedClock(time), logger: new SimulatedLogger(new SimulatedClock(time)) },
    image: builder.image,
    parts: { nodeId: asNodeId(1), clusterId: CLUSTER },
    httpAddresses: () => [],
    client,
  } as unknown as ConsoleNode;
  const peers = new PeerNodes({ node, token: () => token, tls });
  return { peers, time, builder, found: () => peers.addresses().get(2) };
}

test('a console that starts after its broker has registered is found at once', async () => {
  const { state, address } = await consoleOf(2);
  state.status = 503;
  const { found, time } = watched(address);
  assert.equal(found(), undefined);
  await until(() => state.asked === 1);
  state.status = 200;
  await until(async () => {
    await time.advance(50);
    return found() === address;
  });
  assert.ok(time.nowMs < 2_000, `it took ${time.nowMs} ms`);
});

test('a console keeps its address after one missed answer, and is looked up after a new registration', async () => {
  const { state, address } = await consoleOf(2);
  const { builder, found, peers, time } = watched(address);
  await until(() => found() === address);
  consoles[0]!.close();
  consoles[0]!.closeAllConnections();
  await time.advance(40_000);
  const answer = (await peers.ask('/api/v1/me')).get(asNodeId(2));
  assert.ok(failed(answer!));
  assert.equal(found(), address);
  builder.broker(2, { epoch: 5n });
  assert.equal(found(), undefined);
  assert.equal(state.asked, 1);
});

test('a logout is forwarded to the other consoles if they share the secret', async () => {
  const { address, state } = await consoleOf(2);
  await watched(address).peers.logOut('a.b');
  assert.equal(state.asked, 0);
  await watched(address, undefined, 'token of the node').peers.logOut('a.b');
  assert.equal(state.last, 'POST /api/v1/logout?forwarded odradek_session=a.b');
});

test('an address at which another node answers is ignored', async () => {
  const { state, address } = await consoleOf(3);
  const { found, peers } = watched(address);
  const answer = (await peers.ask('/api/v1/me')).get(asNodeId(2));
  assert.ok(failed(answer!));
  assert.match(answer.message, /another node answers/);
  assert.equal(found(), undefined);
  assert.equal(state.asked, 1);
});

test('a console with TLS is asked only if its certificate is trusted', async () => {
  const { certificate, key } = identity('broker 2');
  const { address, state } = await consoleOf(2, { key: keyPemOf(key), cert: certificatePemOf(certificate) });
  const trusting = watched(address, clientSettings());
  await until(() => trusting.found() === address);
  assert.equal(state.asked, 1);
  const { peers } = watched(address, clientSettings({}));
  const answer = (await peers.ask('/api/v1/me')).get(asNodeId(2));
  assert.ok(failed(answer!));
  assert.match(answer.message, /https:.* does not answer: its certificate is signed by no trusted/);
  assert.equal(state.asked, 1);
});
