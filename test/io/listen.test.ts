import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import net from 'node:net';
import { type TestContext, test } from 'node:test';
import { listen } from '../../src/io/listen.ts';

/** @returns where the server listens */
async function listening(context: TestContext, host: string, server = net.createServer()) {
  context.after(() => server.close());
  listen(server, host, 0);
  await once(server, 'listening');
  return server.address() as net.AddressInfo;
}

/** Answers the next look-up of a name. */
function answerLookup(context: TestContext, error: Error | null, addresses: dns.LookupAddress[] = []): void {
  context.mock.method(dns, 'lookup', (_: string, __: object, done: (...answer: unknown[]) => void) =>
    process.nextTick(done, error, addresses),
  );
}

test('a server listens on the first address of a name that is not link-local', async context => {
  answerLookup(context, null, [
    { address: 'fe80::1', family: 6 },
    { address: '127.0.0.1', family: 4 },
  ]);
  assert.equal((await listening(context, 'broker')).address, '127.0.0.1');
});

test('a server reports an unknown name', async context => {
  answerLookup(context, Object.assign(new Error('unknown'), { code: 'ENOTFOUND' }));
  await assert.rejects(listening(context, 'broker'), { code: 'ENOTFOUND' });
});

test("a server listens although Node's internals are not as expected", async context => {
  const server = net.createServer();
  const inside = server as unknown as Record<string, unknown>;
  const own = inside['_listen2'];
  // Node's public method needs it.
  Object.defineProperty(server, '_listen2', { get: () => (isPublic.mock.callCount() > 0 ? own : undefined) });
  const isPublic = context.mock.method(server, 'listen');
  const { address, port } = await listening(context, '127.0.0.1', server);
  assert.equal(address, '127.0.0.1');
  assert.ok(port > 0);
});
