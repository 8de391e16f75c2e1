import type { Context } from 'hono';
import type { IsolationLevel } from '../../client/list_offsets.ts';
import { type LogPosition, parseLogPosition } from '../../client/log_position.ts';
import { partitionOfKey } from '../../client/producer/partitioner.ts';
import type { TopicPartition } from '../../client/topic_partition.ts';
import { MAX_SCAN_MESSAGES } from '../../model/limits.ts';
import { fromBase64 } from '../../schema/base64.ts';
import { isJson } from '../../schema/json_text.ts';
import { PartDecoder } from '../../schema/part_decoder.ts';
import type { Encoding, Schema } from '../api/messages.ts';
import type { ConsoleNode } from '../console_node.ts';
import { Refusal } from '../refusal.ts';
import type { RequestFields } from '../request_fields.ts';
import { type MessageForms, PartForm } from './part_form.ts';
import { pastedSchema } from './pasted_schema.ts';
import { PayloadForm } from './payload_forms.ts';
import { type RecordFilter, recordFilter } from './record_filter.ts';

/** Which records a request reads, and how they are shown. */
export interface MessageRequest {
  readonly partitions: readonly TopicPartition[];
  readonly from: LogPosition;
  readonly until: LogPosition | undefined;
  readonly cursor: string | undefined;
  readonly limit: number;
  readonly maxChars: number;
  /** Time to wait for a partition that does not answer. */
  readonly patienceMs: number;
  readonly isolationLevel: IsolationLevel;
  readonly filter: RecordFilter;
  readonly forms: MessageForms;
}

const ENCODINGS = ['text', 'json', 'hex', 'base64'] as const;
const FORMS = ['auto', ...ENCODINGS, 'avro', 'protobuf'] as const;
const MAX_PARTITIONS = 10_000;
const MAX_KEY_CHARACTERS = 100_000;
const DEFAULT_CHARACTERS = 4_096;

interface QueryLimits {
  /** The maximum and default number of records. */
  readonly mostRecords: number;
  readonly records: number;
  readonly patienceMs: number;
}

/**
 * Limits of one step of a search. It waits only briefly for a missing partition, and shows the records of the others.
 */
const STEP_LIMITS: QueryLimits = { mostRecords: MAX_SCAN_MESSAGES, records: 50, patienceMs: 1_500 };

/** @throws {Refusal} 400 for an invalid query */
export async function messageRequest(
  node: ConsoleNode,
  context: Context,
  fields: RequestFields,
  limits: QueryLimits = STEP_LIMITS,
): Promise<MessageRequest> {
  const topic = await node.topic(context.req.param('name')!);
  const keyText = fields.optionalText('key', MAX_KEY_CHARACTERS);
  const encoding = fields.word('keyEncoding', ENCODINGS, 'text');
  const key = keyText === undefined ? undefined : decodeText(keyText, encoding, 'key');
  const forms = await messageForms(node, context, fields);
  const position = (name: string, text: string) => parsePosition(name, text, node.ports.clock.nowMs());
  const wanted = fields.optionalWholes('partitions', MAX_PARTITIONS);
  const ofKey = key === undefined ? undefined : [partitionOfKey(key, topic.partitions.length)];
  const chosen = wanted ?? ofKey ?? [...topic.partitions.keys()];
  return {
    partitions: await node.partitions(topic, [...new Set(chosen)]),
    from: position('from', fields.optionalText('from') ?? '-50'),
    until: fields.has('until') ? position('until', fields.text('until')) : undefined,
    cursor: fields.optionalText('cursor', MAX_KEY_CHARACTERS),
    limit: fields.optionalWhole('limit', { least: 1, most: limits.mostRecords }) ?? limits.records,
    maxChars: fields.optionalWhole('maxChars', { least: 16, most: 65_536 }) ?? DEFAULT_CHARACTERS,
    patienceMs: limits.patienceMs,
    isolationLevel: fields.flag('isCommittedOnly') ? 'read_committed' : 'read_uncommitted',
    filter: await recordFilter(fields, key, forms),
    forms,
  };
}

/** The formats that a request chooses for keys and values. */
export async function messageForms(
  node: ConsoleNode,
  context: Context,
  fields: RequestFields,
): Promise<MessageForms> {
  const [process, schemas] = [node.schemaProcess, node.schemasFor(context)];
  const form = async (part: 'key' | 'value') => {
    const choice = fields.word(`${part}Form`, FORMS, 'auto');
    const schema = schemaOf(fields, `${part}Schema`);
    const isEncoded = choice === 'avro' || choice === 'protobuf';
    if (isEncoded && schema !== undefined) {
      const decoder = new PartDecoder(part, {
        process,
        schemas: await pastedSchema(process, choice, schema),
      });
      return new PartForm(part, new PayloadForm('hex'), decoder);
    }
    if (schemas !== undefined && (choice === 'auto' || isEncoded))
      return new PartForm(part, new PayloadForm('auto'), new PartDecoder(part, { process, schemas }));
    if (!isEncoded) return new PartForm(part, new PayloadForm(choice));
    throw new Refusal(
      400,
      `${part}Form=${choice} needs a schema: send a POST request with ${part}Schema, or set schema.registry.url`,
    );
  };
  return { key: await form('key'), value: await form('value') };
}

export function schemaOf(fields: RequestFields, name: string): Schema | undefined {
  const schema = fields.optionalFields(name);
  if (schema === undefined) return undefined;
  const messageType = schema.optionalText('messageType');
  return {
    text: schema.text('text', { most: 1_000_000 }),
    ...(messageType !== undefined && messageType !== '' && { messageType }),
    framing: schema.word('framing', ['none', 'confluent'], 'none'),
  };
}

/** @throws {Refusal} 400 if the text does not have this encoding */
export function decodeText(text: string, encoding: Encoding, name: string): Buffer {
  if (/\p{Surrogate}/u.test(text))
    throw new Refusal(
      400,
      `${name} has an unpaired surrogate, which UTF-8 cannot encode: send its bytes as hex`,
    );
  switch (encoding) {
    case 'json':
      if (!isJson(text)) throw new Refusal(400, `${name} is not valid JSON`);
      return Buffer.from(text);
    case 'text':
      return Buffer.from(text);
    case 'hex':
      if (!/^([0-9a-fA-F]{2})*$/.test(text))
        throw new Refusal(400, `${name} is not valid hex: write two digits per byte`);
      return Buffer.from(text, 'hex');
    case 'base64': {
      const bytes = fromBase64(text);
      if (bytes === undefined) throw new Refusal(400, `${name} is not valid base64`);
      return bytes;
    }
  }
}

function parsePosition(name: string, text: string, nowMs: number): LogPosition {
  const position = parseLogPosition(text, nowMs);
  if (position !== undefined) return position;
  throw new Refusal(
    400,
    `${name} is "${text.slice(0, 50)}": it must be start, end, an offset, -N for N records before the end, or a time such as @1767225600000 or @2026-01-01T00:00:00Z`,
  );
}
