import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { type TestContext, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { descriptorOf } from '../../src/io/file_sender.ts';
import { NodeInflow } from '../../src/io/node_inflow.ts';
import { hasLowWater } from '../../src/io/system_calls.ts';

const options = { skip: !hasLowWater() && 'only Linux holds bytes back', timeout: 30_000 };

async function connect(context: TestContext) {
  const server = net.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = net.connect((server.address() as net.AddressInfo).port, '127.0.0.1');
  const [socket] = (await once(server, 'connection')) as [net.Socket];
  context.after(() => {
    client.destroy();
    socket.destroy();
    server.close();
  });
  return { client, socket };
}

test(
  'the silence of a connection counts from the last bytes, also if they are held back',
  options,
  async context => {
    const { client, socket } = await connect(context);
    const inflow = new NodeInflow(socket, descriptorOf(socket));
    inflow.hold(10);
    while (inflow.silentMs() < 60) await turn(undefined, { signal: context.signal });
    const sentMs = performance.now();
    client.write('12345');
    while (inflow.silentMs() > performance.now() - sentMs + 20)
      await turn(undefined, { signal: context.signal });
    assert.equal(socket.bytesRead, 0);
  },
);

test('a destroyed socket does not hold back the one that has got its descriptor', options, async context => {
  const { client, socket } = await connect(context);
  const inflow = new NodeInflow(new net.Socket().destroy(), descriptorOf(socket));
  inflow.hold(10);
  client.write('12345');
  assert.equal(String(await once(socket, 'data')), '12345');
  assert.equal(inflow.release(), false);
});
