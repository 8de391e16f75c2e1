import type { ProducerRecord } from '../../client/producer/delivery.ts';
import { Producer } from '../../client/producer/producer.ts';
import { failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { MAX_SUBJECT_CHARACTERS } from '../../model/limits.ts';
import { CompressionType } from '../../records/record_batch.ts';
import type { SchemaLookup } from '../../schema/schema_lookup.ts';
import { SchemaProblem } from '../../schema/schema_problem.ts';
import { subjectEncoder } from '../../schema/subject_encoder.ts';
import type { Produced } from '../api/messages.ts';
import type { ConsoleNode } from '../console_node.ts';
import { orRefuse, Refusal } from '../refusal.ts';
import { RequestFields } from '../request_fields.ts';
import { decodeText, schemaOf } from './message_query.ts';
import { encodeField, pastedSchema } from './pasted_schema.ts';
import { readRecord } from './read_record.ts';

const COMPRESSIONS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const;
const ENCODINGS = ['text', 'json', 'hex', 'base64', 'avro', 'protobuf', 'subject'] as const;
const MAX_COPIES = 1_000;
const MAX_HEADERS = 1_000;
const MAX_PARTITION = 1_000_000;
/** Short timeouts, because people wait. */
const LIMITS = { deliveryTimeoutMs: 15_000, maxBlockMs: 10_000, maxRequestSizeBytes: 128 * 1024 * 1024 };

/** Produces records with acks=all and idempotence. */
export class MessageWriter {
  readonly #node: ConsoleNode;
  /** One producer for each compression type in use. */
  readonly #producers = new Map<CompressionType, Producer>();

  constructor(node: ConsoleNode) {
    this.#node = node;
  }

  async produce(topicName: string, fields: RequestFields, schemas?: SchemaLookup): Promise<Produced> {
    const encoders = { schemaProcess: this.#node.schemaProcess, schemas };
    const topic = await this.#node.topic(topicName);
    const partition = fields.optionalWhole('partition', { least: 0, most: MAX_PARTITION });
    const timestamp = fields.optionalWhole('timestampMs', { least: 0, most: 8.64e15 });
    if (!fields.has('value')) throw new Refusal(400, 'value is missing: use null for a tombstone');
    const record: ProducerRecord = {
      topic: topic.name,
      ...(partition !== undefined && (await this.#node.partition(topic, partition))),
      key: await inputOf(encoders, fields, 'key'),
      value: await inputOf(encoders, fields, 'value'),
      headers: await headersOf(encoders, fields),
      ...(timestamp !== undefined && { timestamp: BigInt(timestamp) }),
    };
    const count = fields.optionalWhole('count', { least: 1, most: MAX_COPIES }) ?? 1;
    const compression = CompressionType[fields.word('compression', COMPRESSIONS, 'none')];
    return await this.#send(record, count, compression);
  }

  /** Produces a copy of an existing record, with the same key, value and headers and the current time. */
  async reproduce(topicName: string, fields: RequestFields): Promise<Produced> {
    const topic = await this.#node.topic(topicName);
    const from = await this.#node.partition(
      topic,
      fields.whole('partition', { least: 0, most: MAX_PARTITION }),
    );
    const goal = await this.#node.topic(fields.optionalText('toTopic') ?? topicName);
    const toPartition = fields.optionalWhole('toPartition', { least: 0, most: MAX_PARTITION });
    const { headers, key, value } = await readRecord(this.#node, from, fields.int64('offset'));
    const record = {
      topic: goal.name,
      ...(toPartition !== undefined && (await this.#node.partition(goal, toPartition))),
      key,
      value,
      headers,
    };
    return await this.#send(record, 1, CompressionType.none);
  }

  async #send(record: ProducerRecord, count: number, compression: CompressionType): Promise<Produced> {
    const producer = this.#producer(compression);
    // All copies go to the partition of the first, so that their offsets are consecutive.
    const first = orRefuse(await producer.send(record));
    const rest = { ...record, partition: asPartitionIndex(first.partition) };
    const others = await Promise.all(Array.from({ length: count - 1 }, () => producer.send(rest)));
    const failure = others.find(failed);
    if (failure !== undefined) orRefuse(failure);
    return { topic: record.topic, partition: first.partition, offset: String(first.offset), count };
  }

  #producer(compression: CompressionType): Producer {
    let producer = this.#producers.get(compression);
    if (producer === undefined) {
      producer = new Producer(this.#node.client, { ...LIMITS, compression, lingerMs: 0 });
      this.#producers.set(compression, producer);
    }
    return producer;
  }
}

type Encoders = Pick<ConsoleNode, 'schemaProcess'> & { readonly schemas: SchemaLookup | undefined };

async function inputOf(
  { schemaProcess, schemas }: Encoders,
  fields: RequestFields,
  name: string,
): Promise<Buffer | null> {
  const input = fields.optionalFields(name);
  if (input === undefined) return null;
  const text = input.text('text', { least: 0, most: 8 * 1024 * 1024 });
  const encoding = input.word('encoding', ENCODINGS, 'text');
  if (encoding === 'subject') {
    if (schemas === undefined)
      throw new Refusal(400, `${name} names a subject, but the cluster has no schemas: register one first`);
    const subject = input.text('subject', { most: MAX_SUBJECT_CHARACTERS });
    const encode = await subjectEncoder(
      { schemas, process: schemaProcess },
      subject,
      input.optionalText('messageType'),
    );
    const bytes = encode instanceof SchemaProblem ? encode : await encode(text);
    if (bytes instanceof SchemaProblem)
      throw new Refusal(bytes.kind === 'unavailable' ? 503 : 400, `Cannot encode ${name}. ${bytes.message}`);
    return bytes;
  }
  if (encoding !== 'avro' && encoding !== 'protobuf') return decodeText(text, encoding, name);
  const schema = schemaOf(input, 'schema');
  if (schema === undefined)
    throw new Refusal(400, `${name} has the encoding ${encoding}, which needs a schema`);
  const source = await pastedSchema(schemaProcess, encoding, schema);
  return await encodeField(schemaProcess, source, { name, json: text });
}

async function headersOf(
  encoders: Encoders,
  fields: RequestFields,
): Promise<NonNullable<ProducerRecord['headers']>> {
  const headers = [];
  for (const [index, each] of (fields.optionalList('headers', MAX_HEADERS) ?? []).entries()) {
    const header = new RequestFields(each, `headers.${index}`);
    headers.push({ key: header.text('name', { least: 0 }), value: await inputOf(encoders, header, 'value') });
  }
  return headers;
}
