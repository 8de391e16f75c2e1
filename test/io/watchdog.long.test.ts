import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import net from 'node:net';
import { type TestContext, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';

const TIMEOUT_MS = 1_000;
const ON_LINUX = { skip: process.platform !== 'linux' && 'the watchdog needs Linux' };

async function startServer(context: TestContext) {
  const child = fork(new URL('../support/watched_server.mjs', import.meta.url), [String(TIMEOUT_MS)], {
    execArgv: ['--import', 'tsx'],
    stdio: ['ignore', 'ignore', 'ignore', 'ipc', 'pipe'],
  });
  context.after(() => child.kill('SIGKILL'));
  const next = async () => (await once(child, 'message'))[0];
  const [watched, other]: [number, number] = await next();
  const block = async (way: 'disk' | 'pause' | 'inspector') => {
    child.send(way);
    assert.equal(await next(), 'blocked');
  };
  return { child, watched, other, next, block, unblock: () => (child.stdio[4] as net.Socket).write('x') };
}

const connect = (port: number) => net.connect(port, '127.0.0.1').on('error', () => {});

function ask(socket: net.Socket): Promise<'answered' | 'closed'> {
  return new Promise(resolve => {
    if (socket.destroyed) resolve('closed');
    socket.once('data', () => resolve('answered')).once('close', () => resolve('closed'));
    socket.write('?');
  });
}

test(
  "a blocked process turns its listener's clients away, each time, and serves again afterwards",
  ON_LINUX,
  async context => {
    const server = await startServer(context);
    const bystander = connect(server.other);
    for (let round = 0; round < 2; round++) {
      const client = connect(server.watched);
      assert.deepEqual([await ask(client), await ask(bystander)], ['answered', 'answered']);
      await server.block('disk');
      assert.equal(await ask(client), 'closed');
      assert.equal(await ask(connect(server.watched)), 'closed');
      server.unblock();
      assert.deepEqual(await server.next(), { connections: 1 });
    }
  },
);

test(
  'SIGSTOP in a disk call, a pause outside of one, and an open inspector close nothing',
  ON_LINUX,
  async context => {
    const server = await startServer(context);
    const client = connect(server.watched);
    assert.equal(await ask(client), 'answered');
    for (const way of ['disk', 'pause', 'inspector'] as const) {
      await server.block(way);
      if (way === 'disk') server.child.kill('SIGSTOP');
      await setTimeout(1.5 * TIMEOUT_MS);
      server.unblock();
      server.child.kill('SIGCONT');
      assert.equal(await ask(client), 'answered', way);
    }
  },
);
