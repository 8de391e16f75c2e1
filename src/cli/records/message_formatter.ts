/* Records as Kafka's console consumer prints them, with its properties, such as `print.key=true`. */
import type { ConsumedRecord } from '../../client/consumer/consumer.ts';
import { failed } from '../../model/failure.ts';
import { Misuse } from '../exit_codes.ts';
import { parsePairs } from '../input/parse.ts';
import type { RecordFormat } from './record_format.ts';

type Part = string | Uint8Array;

/** The one deserializer with which Kafka prints the bytes of a text as they are. */
const STRING_DESERIALIZER = 'org.apache.kafka.common.serialization.StringDeserializer';

export function messageFormatter(pairs: readonly string[]): RecordFormat | Misuse {
  const properties = parsePairs(pairs, '--formatter-property');
  if (failed(properties)) return properties;
  for (const [key, value] of Object.entries(properties)) {
    if (/^(key|value|headers)\.deserializer/.test(key) && value !== STRING_DESERIALIZER)
      return new Misuse(
        `${key}=${value} needs Java. "odradek consume TOPIC -f FORMAT" prints bytes as text, hex or base64`,
      );
  }
  const orNull = (bytes: Uint8Array | null): Part => bytes ?? properties['null.literal'] ?? 'null';
  const headerSeparator = properties['headers.separator'] ?? ',';
  const all: Readonly<Record<string, (record: ConsumedRecord) => readonly Part[]>> = {
    timestamp: ({ isLogAppendTime, timestamp }) => [
      `${isLogAppendTime === true ? 'LogAppendTime' : 'CreateTime'}:${timestamp}`,
    ],
    partition: ({ partition }) => [`Partition:${partition}`],
    offset: ({ offset }) => [`Offset:${offset}`],
    delivery: () => ['Delivery:NOT_PRESENT'],
    epoch: ({ leaderEpoch }) => [`Epoch:${leaderEpoch < 0 ? 'NOT_PRESENT' : leaderEpoch}`],
    headers: ({ headers }) =>
      headers.length === 0
        ? ['NO_HEADERS']
        : headers.flatMap(({ key, value }, at) => [
            at === 0 ? '' : headerSeparator,
            `${key}:`,
            orNull(value),
          ]),
    key: ({ key }) => [orNull(key)],
    value: ({ value }) => [orNull(value)],
  };
  const fields = Object.entries(all)
    .filter(([name]) => isTrue(properties[`print.${name}`] ?? String(name === 'value')))
    .map(([, field]) => field);
  const [between, end] = [properties['key.separator'] ?? '\t', properties['line.separator'] ?? '\n'];
  return {
    format: record =>
      Buffer.concat(
        fields
          .flatMap((field, at) => [...field(record), at === fields.length - 1 ? end : between])
          .map(part => (typeof part === 'string' ? Buffer.from(part) : part)),
      ),
  };
}

/** Kafka's tools take any other text for false. */
export const isTrue = (text = ''): boolean => text.trim().toLowerCase() === 'true';
