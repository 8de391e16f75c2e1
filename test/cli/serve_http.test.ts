import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import { notedHttpPort, noteHttpPort } from '../../src/cli/node/http_port_note.ts';
import { type ServeHttpOptions, serveHttp } from '../../src/cli/node/serve_http.ts';
import { HTTP_STEP } from '../../src/cluster/local_layout.ts';
import { failed } from '../../src/model/failure.ts';
import { clusterPort } from '../support/cluster_port.ts';

const host = '127.0.0.1';

/** Serves HTTP at a port. @returns the ports that it got, and what it logged */
async function served(port: number, isConfigured: boolean, lastPort?: number) {
  const logged: string[] = [];
  const options = {
    isConfigured,
    lastPort,
    addresses: [{ host, port, isSecure: false }],
    logger: { warn: (message: string) => logged.push(message) },
  };
  const server = await serveHttp(options as unknown as ServeHttpOptions);
  if (failed(server)) return { error: server.message };
  const ports = server.addresses.map(each => each.port);
  return { ports, logged, server };
}

test('a node whose default port for HTTP is taken always uses the same other port', async () => {
  const port = await clusterPort(1);
  const other = net.createServer().listen(port, host);
  await once(other, 'listening');
  for (const _ of ['first start', 'second start']) {
    const { logged, ports, server } = await served(port, false);
    assert.deepEqual(ports, [port + HTTP_STEP]);
    assert.match(logged!.join(), /at another address than usual/);
    await server!.close();
  }
  assert.match((await served(port, true)).error!, /another process listens there/);
  other.close();
});

test('a node prefers the port that it had, and takes another one if that is taken', async () => {
  const port = await clusterPort(1);
  const second = await served(port, false, port + HTTP_STEP);
  assert.deepEqual(second.ports, [port + HTTP_STEP]);
  const first = await served(port, false, port + HTTP_STEP);
  assert.deepEqual([first.ports, first.logged], [[port], []]);
  await Promise.all([first, second].map(({ server }) => server!.close()));
  const outside = await served(port, false, port + 1);
  assert.deepEqual(outside.ports, [port]);
  await outside.server!.close();
});

test('the port of a node is noted in its log directory', () => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-port-'));
  after(() => fs.rmSync(folder, { recursive: true }));
  assert.equal(notedHttpPort(folder), undefined);
  noteHttpPort(folder, 9180);
  assert.equal(notedHttpPort(folder), 9180);
  noteHttpPort(path.join(folder, 'gone'), 9180);
});
