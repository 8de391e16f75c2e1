import assert from 'node:assert/strict';
import { after, afterEach, describe, test } from 'node:test';
import { certificatePemOf, keyPemOf } from '../../src/cli/secure/certificates.ts';
import { MAX_KEPT_SCHEMAS } from '../../src/model/limits.ts';
import { schemaFrame } from '../../src/records/schema_frame.ts';
import { avroCodec } from '../../src/schema/avro_codec.ts';
import { PartDecoder } from '../../src/schema/part_decoder.ts';
import { protobufCodecs } from '../../src/schema/protobuf_codec.ts';
import { SchemaProblem } from '../../src/schema/schema_problem.ts';
import { SchemaProcess } from '../../src/schema/schema_process.ts';
import { SchemaRegistry, type SchemaRegistryOptions } from '../../src/schema/schema_registry.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { clientSettings, identity } from '../io/tls/tls_files.ts';
import { framed, RegistryServer, type RegistryStyle } from '../support/registry_server.ts';

const ADDRESS = JSON.stringify({
  type: 'record',
  name: 'Address',
  namespace: 'shop',
  fields: [{ name: 'city', type: 'string' }],
});
const ORDER = JSON.stringify({
  type: 'record',
  name: 'Order',
  namespace: 'shop',
  fields: [
    { name: 'id', type: 'long' },
    { name: 'to', type: 'shop.Address' },
  ],
});
const MONEY = 'syntax = "proto3"; package shop; message Money { string currency = 1; int64 cents = 2; }';
const SALE = `syntax = "proto3"; package shop; import "shop/money.proto"; import "google/protobuf/timestamp.proto";
  enum Kind { SHOP = 0; WEB = 1; }
  message Shop { string name = 1; }
  message Sale { Money total = 1; google.protobuf.Timestamp at = 2; message Line { Kind kind = 1; } repeated Line lines = 3; }`;
/** A double cannot represent this number. */
const LARGE = '9007199254740993';

describe('schemas of a Schema Registry', () => {
  const servers: RegistryServer[] = [];
  const time = new SimulatedTime();
  const process = new SchemaProcess({ clock: new SimulatedClock(new SimulatedTime()) });

  after(() => process.close());
  afterEach(async () => {
    for (const server of servers.splice(0)) await server.close();
  });

  const start = async (style?: RegistryStyle) => {
    const server = await RegistryServer.start(style);
    servers.push(server);
    return server;
  };
  const registryAt = (urls: readonly string[], options: Partial<SchemaRegistryOptions> = {}) => {
    const clock = new SimulatedClock(time);
    return new SchemaRegistry({ clock, logger: new SimulatedLogger(clock), urls, ...options });
  };
  const decode = async (
    schemas: SchemaRegistry,
    bytes: Uint8Array,
    rest: { headers?: { key: string; value: Buffer }[] } = {},
  ) => {
    const record = { key: null, value: Buffer.from(bytes), headers: [], ...rest };
    const decoder = new PartDecoder('value', { process, schemas });
    await decoder.decode([record], 0);
    const result = decoder.resultOf(record)!;
    return result instanceof SchemaProblem ? result : { form: result.form, text: result.text };
  };
  const problem = async (registry: SchemaRegistry, bytes: Uint8Array) =>
    ((await decode(registry, bytes)) as SchemaProblem).message;

  for (const style of ['confluent', 'karapace', 'apicurio'] as const) {
    test(`Avro, Protobuf and JSON are decoded with the schemas of ${style} and those that they refer to`, async () => {
      const server = await start(style);
      const registry = registryAt([server.url]);
      server.add('shop/address', ADDRESS);
      const order = server.add('orders-value', ORDER, {
        references: [{ name: 'shop.Address', subject: 'shop/address', version: 1 }],
      });
      const codec = avroCodec(ORDER, [{ name: 'shop.Address', text: ADDRESS }]);
      const text = `{"id":${LARGE},"to":{"city":"Brno"}}`;
      assert.deepEqual(await decode(registry, framed(order, codec.encode(text))), { form: 'avro', text });

      server.add('money', MONEY, { schemaType: 'PROTOBUF' });
      const sale = server.add('sales-value', SALE, {
        schemaType: 'PROTOBUF',
        references: [{ name: 'shop/money.proto', subject: 'money', version: 1 }],
      });
      const codecs = protobufCodecs(SALE, [{ name: 'shop/money.proto', text: MONEY }]);
      const line = codecs('shop.Sale.Line').encode('{"kind":"WEB"}');
      // The second message, and the first one in it: zigzag numbers after their count.
      assert.deepEqual(await decode(registry, framed(sale, Buffer.from([4, 2, 0]), line)), {
        form: 'protobuf',
        text: '{"kind":"WEB"}',
      });
      const whole = codecs('shop.Sale').encode(
        `{"total":{"currency":"CZK","cents":${LARGE}},"at":{"seconds":5}}`,
      );
      assert.deepEqual(await decode(registry, framed(sale, Buffer.from([2, 2]), whole)), {
        form: 'protobuf',
        text: `{"lines":[],"total":{"currency":"CZK","cents":"${LARGE}"},"at":{"seconds":"5","nanos":0}}`,
      });
      const shop = codecs('shop.Shop').encode('{"name":"x"}');
      assert.deepEqual(await decode(registry, framed(sale, Buffer.from([0]), shop)), {
        form: 'protobuf',
        text: '{"name":"x"}',
      });

      const json = server.add('events-value', '{"type":"object"}', { schemaType: 'JSON' });
      assert.deepEqual(await decode(registry, framed(json, Buffer.from('{"a":1}'))), {
        form: 'json',
        text: '{"a":1}',
      });
      // Each schema and each reference was asked for once.
      assert.equal(server.requests.length, 5);
    });
  }

  test('a header names the schema, and the payload has no prefix', async () => {
    const server = await start();
    const registry = registryAt([server.url]);
    const file = 'syntax = "proto3"; message Shop { string name = 1; }';
    const id = server.add('shops-value', file, { schemaType: 'PROTOBUF' });
    const guid = Buffer.from(RegistryServer.guidOf(id).replaceAll('-', ''), 'hex');
    const shop = Buffer.from([10, 1, 120]);
    const header = (...parts: Uint8Array[]) => ({
      headers: [{ key: '__value_schema_id', value: Buffer.concat(parts) }],
    });
    const expected = { form: 'protobuf', text: '{"name":"x"}' };
    assert.deepEqual(await decode(registry, shop, header(Buffer.from([1]), guid)), expected);
    assert.deepEqual(
      await decode(registry, shop, header(Buffer.from([1]), guid, Buffer.from([2, 0]))),
      expected,
    );
    assert.deepEqual(await decode(registry, shop, header(framed(id))), expected);
    assert.equal(schemaFrame({ part: 'key', bytes: shop, ...header(framed(id)) }), undefined);
  });

  test('records of other clients are decoded, with a schema that the registry has as they sent it', async () => {
    const server = await start('apicurio');
    const registry = registryAt([server.url]);
    // package shop; message Shop { string name = 1; }
    // message Sale { int64 id = 1; message First {} message Line { int32 count = 1; } }
    const file =
      'CgpzaG9wLnByb3RvEgRzaG9wIhQKBFNob3ASDAoEbmFtZRgBIAEoCSIyCgRTYWxlEgoKAmlkGAEgASgDGgcKBUZpcnN0GhUKBExpbmUSDQoFY291bnQYASABKAViBnByb3RvMw==';
    server.add('shop', file, { schemaType: 'PROTOBUF' });
    for (const [hex, text] of [
      ['0000000001000a0178', '{"name":"x"}'],
      ['000000000102020805', '{"id":"5"}'],
      ['00000000010402020803', '{"count":3}'],
    ] as const)
      assert.deepEqual(await decode(registry, Buffer.from(hex, 'hex')), { form: 'protobuf', text });
    // import "google/protobuf/timestamp.proto"; message Order { int64 id = 1; google.protobuf.Timestamp at = 2; }
    const order =
      'CgtvcmRlci5wcm90bxofZ29vZ2xlL3Byb3RvYnVmL3RpbWVzdGFtcC5wcm90byJDCgVPcmRlchIOCgJpZBgBIAEoA1ICaWQSKgoCYXQYAiABKAsyGi5nb29nbGUucHJvdG9idWYuVGltZXN0YW1wUgJhdGIGcHJvdG8z';
    const payload = framed(
      server.add('order', order, { schemaType: 'PROTOBUF' }),
      Buffer.from('0008051202082a', 'hex'),
    );
    assert.deepEqual(await decode(registry, payload), {
      form: 'protobuf',
      text: '{"id":"5","at":{"seconds":"42","nanos":0}}',
    });
  });

  test('decimals are readable, and the files that clients do not register are known', async () => {
    const server = await start();
    const registry = registryAt([server.url]);
    const decimal = { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 };
    const price = JSON.stringify({
      type: 'record',
      name: 'Price',
      fields: [
        { name: 'net', type: decimal },
        { name: 'tax', type: ['null', { ...decimal, type: 'fixed', name: 'Tax', size: 5 }] },
      ],
    });
    const avro = framed(server.add('a', price), Buffer.from('0407c602ffffffffff', 'hex'));
    const text = '{"net":"19.90","tax":{"Tax":"-0.01"}}';
    assert.deepEqual(await decode(registry, avro), { form: 'avro', text });
    const codec = avroCodec(price);
    assert.deepEqual(codec.encode(text.replace('-0.01', '-0.10')).toString('hex'), '0407c602fffffffff6');
    assert.throws(() => codec.encode(text.replace('19.90', '19.999')), /more than 2 digits/);
    const file = `syntax = "proto3"; import "confluent/meta.proto"; import "confluent/type/decimal.proto";
      message Price { confluent.type.Decimal net = 1 [(confluent.field_meta) = { doc: "x" }]; }`;
    const proto = framed(server.add('b', file, { schemaType: 'PROTOBUF' }), Buffer.from('000a021802', 'hex'));
    assert.deepEqual(await decode(registry, proto), {
      form: 'protobuf',
      text: '{"net":{"value":"","precision":0,"scale":2}}',
    });
  });

  test('plain bytes and texts are decoded as serializers write them', async () => {
    const server = await start();
    const registry = registryAt([server.url]);
    const bytes = server.add('a', '"bytes"');
    const text = server.add('b', '"string"');
    assert.deepEqual(await decode(registry, framed(bytes, Buffer.from('ab'))), {
      form: 'avro',
      text: '"ab"',
    });
    assert.deepEqual(await decode(registry, framed(text, Buffer.from([4, 97, 98]))), {
      form: 'avro',
      text: '"ab"',
    });
  });

  test('bytes without the id of a schema are left alone', () => {
    for (const bytes of [
      [],
      [0],
      [0, 0, 0, 1],
      [0, 0, 0, 0, 0, 0, 0, 42],
      [0, 255, 0, 0, 1],
      [...Buffer.from('{"a":1}')],
    ])
      assert.equal(schemaFrame({ part: 'value', bytes: Uint8Array.from(bytes), headers: [] }), undefined);
  });

  test('errors say what happened and what to do, and the same is not asked again at once', async () => {
    const server = await start();
    const registry = registryAt([server.url], { userInfo: 'ann:s3cret' });
    const id = server.add('a', '"string"');
    assert.equal(
      await problem(registry, framed(99)),
      `The Schema Registry ${server.url} does not know the schema 99`,
    );
    assert.equal(
      await problem(registry, framed(id, Buffer.from([200]))),
      'Does not match the schema 1: truncated buffer',
    );
    assert.equal(
      server.requests.at(-1)?.authorization,
      `Basic ${Buffer.from('ann:s3cret').toString('base64')}`,
    );
    server.status = 401;
    assert.match(
      await problem(registry, framed(2)),
      /refuses the schema 2 with the status 401: check schema\.registry\.basic/,
    );
    const asked = server.requests.length;
    server.status = 500;
    assert.match(await problem(registry, framed(98)), /answers with the status 500 and no schema/);
    server.status = undefined;
    assert.match(await problem(registry, framed(97)), /does not know the schema 97/);
    await problem(registry, framed(2));
    assert.equal(server.requests.length, asked + 2);
    await time.advance(60_000);
    server.add('b', '"string"');
    assert.deepEqual(await decode(registry, framed(2, Buffer.from([0]))), { form: 'avro', text: '""' });
    server.add('c', '{"type":');
    assert.match(await problem(registry, framed(3)), /^Cannot use the schema 3: /);
  });

  test('a registry with TLS needs a certificate that is trusted', async () => {
    const { certificate, key } = identity('registry');
    const secure = { cert: certificatePemOf(certificate), key: keyPemOf(key) };
    const server = await RegistryServer.start('confluent', secure);
    servers.push(server);
    const id = server.add('a', '"string"');
    const bytes = framed(id, Buffer.from([0]));
    const trusting = registryAt([server.url], { tls: clientSettings() });
    assert.deepEqual(await decode(trusting, bytes), { form: 'avro', text: '""' });
    assert.match(await problem(registryAt([server.url]), bytes), /does not answer: .*certificate/);
  });

  test('a redirect is not followed', async () => {
    const [server, other] = [await start(), await start()];
    server.status = 302;
    server.location = `${other.url}/schemas/ids/1`;
    assert.match(
      await problem(registryAt([server.url]), framed(1)),
      /redirects to another address, which is not followed/,
    );
    assert.deepEqual(other.requests, []);
  });

  test('the next address is asked if one does not answer, and a registry that is away is left alone for a while', async () => {
    const [gone, server] = [await start(), await start()];
    const id = server.add('a', '"string"');
    const urls = [gone.url, server.url];
    await gone.close();
    const registry = registryAt(urls);
    assert.deepEqual(await decode(registry, framed(id, Buffer.from([0]))), { form: 'avro', text: '""' });
    server.status = 503;
    const text = await problem(registry, framed(7));
    assert.match(text, /does not answer: ECONNREFUSED; .* does not answer: it has the status 503$/);
    const asked = server.requests.length;
    assert.equal(await problem(registry, framed(8)), text);
    assert.equal(server.requests.length, asked);
    // Schemas that are known need no registry.
    assert.deepEqual(await decode(registry, framed(id, Buffer.from([0]))), { form: 'avro', text: '""' });
  });

  test('schemas that refer to each other end, and the number of kept ones is limited', async () => {
    const server = await start();
    const registry = registryAt([server.url]);
    const references = [{ name: 'a', subject: 'a', version: 1 }];
    const id = server.add('a', '"string"', { references });
    assert.deepEqual(await decode(registry, framed(id, Buffer.from([0]))), { form: 'avro', text: '""' });
    for (let other = 1; other <= MAX_KEPT_SCHEMAS; other++) await decode(registry, framed(1_000 + other));
    const asked = server.requests.length;
    await decode(registry, framed(id, Buffer.from([0])));
    assert.ok(server.requests.length > asked, 'the first schema made room');
  });
});
