import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Message, Messages, Produced } from '../../src/console/api/messages.ts';
import { avroCodec } from '../../src/schema/avro_codec.ts';
import { run } from '../support/command_line.ts';
import { MonitoredNode } from '../support/monitored_node.ts';
import { framed, RegistryServer } from '../support/registry_server.ts';
import { until } from '../support/until.ts';

const ORDER = JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'long' }] });
/** A double cannot represent this number. */
const LARGE = '9007199254740993';

describe('records that were written with a Schema Registry', () => {
  let node: MonitoredNode;
  let registry: RegistryServer;
  let schema: number;

  before(async () => {
    registry = await RegistryServer.start();
    schema = registry.add('orders-value', ORDER);
    node = await MonitoredNode.start(
      `schema.registry.url=${registry.url}/`,
      'schema.registry.basic.auth.user.info=ann:s3cret',
    );
    await until(() => node.monitor.readiness().isReady);
    await node.send('POST', '/api/v1/topics', { name: 'orders', partitions: 1 });
    const codec = avroCodec(ORDER);
    await produce(framed(schema, codec.encode(`{"id":${LARGE}}`)));
    await produce(framed(schema, codec.encode('{"id":7}')));
    await produce(Buffer.from('{"id":8}'));
    // The start of the process for schemas may take a whole step of a search.
    await node.get('/api/v1/topics/orders/messages/0/0');
  });
  after(async () => {
    await node.stop();
    await registry.close();
  });

  async function produce(value: Buffer): Promise<Produced> {
    const answer = await node.send('POST', '/api/v1/topics/orders/messages/produce', {
      value: { text: value.toString('hex'), encoding: 'hex' },
    });
    return (await answer.json()) as Produced;
  }

  const read = async (query = '', from = 'start') =>
    (await node.json<Messages>(`/api/v1/topics/orders/messages?from=${from}&${query}`)).messages;

  test('are decoded without a pasted schema, and the others stay as they are', async () => {
    const messages = await read();
    assert.deepEqual(
      messages.map(({ value }) => [value?.form, value?.text, value?.schema]),
      [
        ['avro', `{"id":${LARGE}}`, String(schema)],
        ['avro', '{"id":7}', String(schema)],
        ['json', '{"id":8}', undefined],
      ],
    );
    assert.equal(registry.requests.length, 1);
    assert.match(registry.requests[0]?.authorization ?? '', /^Basic /);
    const whole = await node.json<Message>('/api/v1/topics/orders/messages/0/0');
    assert.equal(whole.value?.text, `{"id":${LARGE}}`);
    const bytes = await node.json<Message>('/api/v1/topics/orders/messages/0/0?valueForm=hex');
    assert.match(bytes.value?.text ?? '', /^0000000001/);
  });

  test('are found by their fields, and exported as they are shown', async () => {
    const found = await read(`jsonFilter=id%3D${LARGE}`);
    assert.deepEqual(
      found.map(({ offset }) => offset),
      ['0'],
    );
    assert.equal((await read('valueFilter=%22id%22')).length, 3);
    const lines = await (await node.get('/api/v1/topics/orders/export?from=start')).text();
    assert.match(lines, new RegExp(String.raw`"value":"\{\\"id\\":${LARGE}\}","valueForm":"avro"`));
  });

  test('are decoded by the command that consumes them too', async () => {
    const consume = (...options: string[]) =>
      run(['consume', 'orders', '-B', node.bootstrap, '--exit-at-end', ...options]);
    const settings = ['-X', `schema.registry.url=${registry.url}`, '-X', 'basic.auth.user.info=ann:s3cret'];
    const { stderr, stdout } = await consume(...settings, '--filter', 'value.id>7');
    assert.equal(stdout, `{"id":${LARGE}}\n{"id":8}\n`, stderr);
    assert.notEqual((await consume()).stdout, (await consume(...settings)).stdout);
    const refused = await consume('-X', 'schema.registry.url=http://ann:s3cret@127.0.0.1:1');
    assert.match(
      refused.stderr,
      /schema\.registry\.url is "http:\/\/\[hidden\]@127\.0\.0\.1:1", but must be/,
    );
  });

  test('are shown as bytes with the reason while the registry is away', async () => {
    const { offset } = await produce(framed(99, Buffer.from([255])));
    const [unknown] = await read('', offset);
    assert.equal(unknown?.value?.form, 'hex');
    assert.match(unknown?.value?.problem ?? '', /does not know the schema 99$/);
    registry.status = 503;
    await produce(framed(100, Buffer.from([255])));
    const messages = await read();
    assert.match(messages.at(-1)?.value?.problem ?? '', /does not answer: it has the status 503$/);
    assert.equal(messages[1]?.value?.text, '{"id":7}');
  });
});
