import type { ConsumedRecord } from '../../client/consumer/consumer.ts';
import { csvCell } from '../../model/csv_cell.ts';
import type { Message } from '../api/messages.ts';
import type { ConsoleNode } from '../console_node.ts';
import type { MessageRequest } from './message_query.ts';
import { HEADERS, messageView, timestampTypeOf } from './message_view.ts';
import { RecordScan } from './record_scan.ts';

type ExportFormat = 'jsonl' | 'csv';

/** Minimum size of the pieces. */
const PIECE_CHARACTERS = 64 * 1024;
const CSV_HEAD = 'partition,offset,timestamp,key,value,headers\r\n';

/** Generates the text of an export, at the speed of its reader. */
export async function* exportMessages(
  node: ConsoleNode,
  request: MessageRequest,
  format: ExportFormat,
): AsyncGenerator<string> {
  const scan = await RecordScan.open(node, request);
  const shown = {
    forms: request.forms,
    // Exports do not truncate values.
    maxChars: Infinity,
    timestampType: timestampTypeOf(node.image, request.partitions[0]?.topic ?? ''),
  };
  const line = format === 'jsonl' ? jsonLine : csvLine;
  let text = format === 'csv' ? CSV_HEAD : '';
  let found = 0;
  try {
    while (found < request.limit) {
      const record = await scan.next(() => false);
      if (record === undefined) break;
      if (request.filter !== undefined && !request.filter(record)) continue;
      found++;
      text += line({ ...messageView(record, shown), headers: wholeHeaders(record) }, record);
      if (text.length < PIECE_CHARACTERS) continue;
      yield text;
      text = '';
    }
    if (text !== '') yield text;
    // An error breaks the download off, so that nobody takes an incomplete file for a complete one.
    if (found < request.limit && !scan.isComplete)
      throw new Error(scan.problem ?? 'a partition cannot be read');
  } finally {
    scan.close();
  }
}

/** A message shows only so many headers, and only their start. */
const wholeHeaders = ({ headers }: ConsumedRecord): Message['headers'] =>
  headers.map(({ key, value }) => ({ name: key, value: HEADERS.view(value, Infinity) }));

/**
 * Keys and values are strings, even if they are JSON, so that parsers keep all digits. `keyForm` and `valueForm` name
 * other formats. A part that a schema has decoded has its bytes in `…Stored`, so that `produce --json` writes them again.
 */
function jsonLine(
  { headers, key, offset, partition, timestampMs, value }: Message,
  record: ConsumedRecord,
): string {
  const stored = (name: 'key' | 'value', payload: Message['key']) =>
    payload?.schema !== undefined || payload?.form === 'avro' || payload?.form === 'protobuf'
      ? { [`${name}Stored`]: record[name]!.toString('base64') }
      : {};
  const form = (name: string, payload: Message['key']) =>
    payload === null || payload.form === 'text' || payload.form === 'json'
      ? {}
      : { [`${name}Form`]: payload.form };
  const line = {
    partition,
    offset,
    timestamp: new Date(timestampMs).toISOString(),
    key: key?.text ?? null,
    ...form('key', key),
    ...stored('key', key),
    value: value?.text ?? null,
    ...form('value', value),
    ...stored('value', value),
    headers: headers.map(header => ({
      name: header.name,
      value: header.value?.text ?? null,
      ...form('value', header.value),
    })),
  };
  return `${JSON.stringify(line)}\n`;
}

function csvLine({ headers, key, offset, partition, timestampMs, value }: Message): string {
  const shownHeaders = headers.map(header => [header.name, header.value?.text ?? null]);
  const cells = [
    String(partition),
    offset,
    new Date(timestampMs).toISOString(),
    plainCell(key?.text ?? ''),
    plainCell(value?.text ?? ''),
    headers.length === 0 ? '' : JSON.stringify(shownHeaders),
  ];
  return `${cells.map(csvCell).join(',')}\r\n`;
}

/** Spreadsheets would run text like `=HYPERLINK(…)` as a formula. An apostrophe makes it text; numbers stay. */
function plainCell(text: string): string {
  return /^[=+\-@\t\r]/.test(text) && Number.isNaN(Number(text)) ? `'${text}` : text;
}
