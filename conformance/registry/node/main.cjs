/* The programs of the two clients for Node. ../cases.ts describes the argument and the output. */
const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');

const { url, prefix, order, records } = JSON.parse(process.argv[3]);
const read = name => fs.readFileSync(path.join(__dirname, '../schemas', name), 'utf8');
const FORMATS = {
  avro: { type: 'AVRO', extension: 'avsc', name: 'shop.Customer' },
  protobuf: { type: 'PROTOBUF', extension: 'proto', name: 'customer.proto' },
  json: { type: 'JSON', extension: 'json', name: 'customer.json' },
};
const plain = value => JSON.parse(JSON.stringify(value, (key, each) => (key === '$typeName' ? undefined : each)));

async function kafkajs(format) {
  const { SchemaRegistry } = require('@kafkajs/confluent-schema-registry');
  const { extension, name, type } = FORMATS[format];
  const registry = new SchemaRegistry({ host: url });
  const subject = `${prefix}-${format}-customer`;
  await registry.register({ type, schema: customerOf(format) }, { subject });
  const whole = { type, schema: read(`order.${extension}`), references: [{ name, subject, version: 1 }] };
  const { id } = await registry.register(whole, { subject: `${prefix}-${format}-value` });
  assert.equal(await registry.getLatestSchemaId(`${prefix}-${format}-value`), id);
  const bytes = await registry.encode(id, order);
  const reader = new SchemaRegistry({ host: url });
  assert.deepEqual(plain(await reader.decode(bytes)), order);
  // This client neither writes nor reads the indexes of a Protobuf message.
  if (format === 'protobuf') return undefined;
  if (format === 'avro') assert.deepEqual(plain(await reader.decode(Buffer.from(records[format], 'hex'))), order);
  return bytes;
}

/** That client finds a JSON Schema only by its `$id`. */
function customerOf(format) {
  const text = read(`customer.${FORMATS[format].extension}`);
  return format === 'json' ? JSON.stringify({ $id: 'customer.json', ...JSON.parse(text) }) : text;
}

async function confluent(format) {
  const library = require('@confluentinc/schemaregistry');
  const { extension, name, type } = FORMATS[format];
  const newClient = () => new library.SchemaRegistryClient({ baseURLs: [url] });
  const [client, topic, { VALUE }] = [newClient(), `${prefix}-${format}`, library.SerdeType];
  const title = format[0].toUpperCase() + format.slice(1);
  const deserializer = new library[`${title}Deserializer`](newClient(), VALUE, {});
  const foreign = await deserializer.deserialize(`own-${format}`, Buffer.from(records[format], 'hex'));
  assert.deepEqual(plain(foreign), order);
  let bytes;
  if (format === 'protobuf') {
    // The serializer registers the descriptors that the deserializer has got.
    const registry = deserializer.fileRegistry;
    const serializer = new library.ProtobufSerializer(client, VALUE, { autoRegisterSchemas: true, registry });
    const info = await client.getLatestSchemaMetadata('own-protobuf-value', 'serialized');
    serializer.registry.add((await deserializer.toFileDesc(client, info)).messages[0]);
    bytes = await serializer.serialize(topic, foreign);
  } else {
    const subject = `${topic}-customer`;
    await client.register(subject, { schemaType: type, schema: read(`customer.${extension}`) });
    const references = [{ name, subject, version: 1 }];
    await client.register(`${topic}-value`, { schemaType: type, schema: read(`order.${extension}`), references });
    bytes = await new library[`${title}Serializer`](client, VALUE, { useLatestVersion: true }).serialize(topic, order);
  }
  assert.deepEqual(plain(await deserializer.deserialize(topic, bytes)), order);
  assert.deepEqual(await client.getAllVersions(`${topic}-value`), [1]);
  return bytes;
}

(async () => {
  const written = {};
  for (const format of Object.keys(FORMATS))
    written[format] = (await { kafkajs, confluent }[process.argv[2]](format))?.toString('hex');
  console.log(JSON.stringify(written));
})().catch(error => {
  console.error(error);
  process.exit(1);
});
