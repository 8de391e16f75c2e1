import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import net from 'node:net';
import { test } from 'node:test';
import { Errors } from '../../src/model/error_codes.ts';
import { type NodeProcess, type Send, Workplace } from '../support/node_process.ts';
import { createTopic, produce, readAll } from '../support/numbered_load.ts';
import { until } from '../support/until.ts';

const place = await Workplace.make();
const options = { skip: spawnSync('prlimit', ['--version']).status !== 0 && 'this system has no prlimit' };
const LIMIT = 256;
/** Large enough for sendfile. */
const VALUE = 'x'.repeat(70_000);

/** Opens more idle connections than the limit allows, at the listener for clients and at that for HTTP. */
async function flood(node: NodeProcess): Promise<net.Socket[]> {
  const { http, listeners } = await node.ready();
  const sockets = [listeners.PLAINTEXT!, http[0]!].flatMap(address =>
    Array.from({ length: LIMIT }, () =>
      net
        .connect(Number(address.split(':')[1]), '127.0.0.1')
        .on('error', () => {})
        .resume(),
    ),
  );
  await Promise.allSettled(sockets.map(socket => once(socket, 'connect')));
  await until(() => sockets.filter(socket => socket.closed).length >= LIMIT, { what: 'refused connections' });
  return sockets;
}

/** Writes to more partitions at once than the limit allows files, and reads them. */
async function writeAndRead(send: Send): Promise<void> {
  const partitions = Array.from({ length: LIMIT + 20 }, (_, index) => index);
  const topic = await createTopic(send, 'wide', { partitions: partitions.length });
  const answers = await Promise.all(
    partitions.map(partition => produce(send, topic, partition + VALUE, { partition })),
  );
  assert.deepEqual(new Set(answers.map(each => each.errorCode)), new Set([Errors.NONE]));
  for (const partition of partitions)
    assert.deepEqual(await readAll(send, topic, partition), [partition + VALUE]);
}

for (const [name, startLimit, logged] of [
  ['a low limit of open files', LIMIT, /as many as the limit of 256 open files allows/],
  ['a limit of open files that falls while the node runs', 4_096, /Out of file descriptors/],
] as const) {
  test(`with ${name}, connections are refused and the logs work`, options, async context => {
    const settings = [`log.dirs=${place.path(`data-${startLimit}`)}`, 'http.listeners=http://127.0.0.1:0'];
    const node = place.serve(settings, { wrapper: ['prlimit', `--nofile=${startLimit}`] });
    const send = await node.connect();
    const topic = await createTopic(send, 'first');
    assert.equal(spawnSync('prlimit', [`--pid=${node.pid}`, `--nofile=${LIMIT}`]).status, 0);
    const sockets = await flood(node);
    const closeAll = () => {
      for (const socket of sockets) socket.end();
    };
    context.after(closeAll);
    await writeAndRead(send);
    closeAll();
    await until(() => sockets.every(socket => socket.closed), { what: 'the end of the connections' });
    assert.equal((await produce(await node.connect(), topic, 'new client')).errorCode, Errors.NONE);
    node.signal('SIGTERM');
    assert.equal(await node.ended(), 0, node.stderr);
    assert.match(node.stderr, logged);
    assert.deepEqual(
      node.log.filter(({ level }) => level === 'error'),
      [],
    );
  });
}
