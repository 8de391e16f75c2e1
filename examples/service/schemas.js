import { readFileSync } from 'node:fs';
import { SchemaRegistry, SchemaType } from '@kafkajs/confluent-schema-registry';
import { ConfluentSchemaRegistryArgumentError } from '@kafkajs/confluent-schema-registry/dist/errors.js';
import { BadRecord } from './dead-letters.js';

export const ORDER = JSON.parse(readFileSync(new URL('order.avsc', import.meta.url), 'utf8'));

/** Encodes orders with the schema of this release, and decodes those of any compatible one. */
export function createOrderCodec(registryUrl) {
  const registry = new SchemaRegistry({ host: registryUrl });
  let schemaId;

  async function encode(order) {
    schemaId ??= await registry.getRegistryIdBySchema('orders-value', ORDER);
    return registry.encode(schemaId, order);
  }

  async function decode(value) {
    const hasId = value !== null && value.length >= 5 && value[0] === 0;
    if (!hasId) throw new BadRecord('The value has no schema id');
    const id = value.readInt32BE(1);
    // An outage of the registry does not make the record bad. After this call, the schema is cached.
    const schema = await registry.getSchema(id).catch(async error => {
      if (error instanceof ConfluentSchemaRegistryArgumentError) throw new BadRecord(error.message);
      if (error.status !== 404) throw error;
      // A wrong address answers 404 too, but also to this.
      await registry.getLatestSchemaId('orders-value');
      throw new BadRecord(`The schema ${id} is unknown`);
    });
    if (schema.name !== 'shop.Order') throw new BadRecord(`The schema ${id} is not that of an order`);
    return registry.decode(value, { [SchemaType.AVRO]: { readerSchema: ORDER } }).catch(error => {
      throw new BadRecord(`The value is not an order: ${error.message}`);
    });
  }

  return { encode, decode };
}
