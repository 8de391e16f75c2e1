import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import net from 'node:net';
import { test } from 'node:test';
import { listen } from '../../src/io/listen.ts';

test('a server listens on the address of a name', async context => {
  const server = net.createServer();
  context.after(() => server.close());
  listen(server, 'localhost', 0);
  await once(server, 'listening');
  assert.match((server.address() as net.AddressInfo).address, /^(127\.0\.0\.1|::1)$/);
});

test('a server reports an unknown name', async context => {
  const unknown = Object.assign(new Error('unknown'), { code: 'ENOTFOUND' });
  context.mock.method(dns, 'lookup', (...args: unknown[]) =>
    process.nextTick(args.at(-1) as () => void, unknown),
  );
  const server = net.createServer();
  listen(server, 'broker', 0);
  await assert.rejects(once(server, 'listening'), { code: 'ENOTFOUND' });
});
