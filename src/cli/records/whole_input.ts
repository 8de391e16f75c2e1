/* Inputs that are read and checked as a whole before a record is sent: CSV, and a JSON array. */
import { isUtf8 } from 'node:buffer';
import { failed } from '../../model/failure.ts';
import { Misuse } from '../exit_codes.ts';

const MAX_INPUT_MB = 64;
const SEPARATORS = ['\t', ';', ',', '|'];
const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{},]|[^\s"[\]{},]+/g;

export async function wholeText(chunks: AsyncIterable<Buffer>): Promise<string | Misuse> {
  const all: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of chunks) {
    sizeBytes += chunk.length;
    if (sizeBytes > MAX_INPUT_MB * 1024 ** 2)
      return new Misuse(`The input has more than ${MAX_INPUT_MB} MB: split it`);
    all.push(chunk);
  }
  const bytes = Buffer.concat(all);
  return isUtf8(bytes) && !bytes.includes(0)
    ? bytes.toString()
    : new Misuse('The input is not text in UTF-8: save the file as UTF-8');
}

/** The elements of an array as compact JSON. Numbers keep all their digits. */
export function arrayElements(text: string): string[] | Misuse {
  try {
    if (!Array.isArray(JSON.parse(text)))
      return new Misuse('The input is not a JSON array: put [ and ] around it');
  } catch (error) {
    return new Misuse(`The input is not a valid JSON array: ${(error as Error).message}`);
  }
  const elements: string[] = [];
  let [element, depth] = ['', 0];
  for (const [token] of text.trim().slice(1, -1).matchAll(JSON_TOKEN)) {
    if (token === '[' || token === '{') depth++;
    if (token === ']' || token === '}') depth--;
    if (token === ',' && depth === 0) {
      elements.push(element);
      element = '';
    } else element += token;
  }
  return element === '' ? elements : [...elements, element];
}

/** The rows of a table as JSON objects with the names of the header. Cells stay text. */
export async function csvRows(
  text: string,
  keyColumn?: string,
): Promise<{ key: string | undefined; value: string }[] | Misuse> {
  const table = await readTable(text);
  if (failed(table)) return table;
  const [header, ...rows] = table;
  if (header === undefined) return [];
  const names = header.cells.map(name => name.trim());
  const twice = names.find((name, index) => name !== '' && names.indexOf(name) < index);
  if (twice !== undefined) return new Misuse(`The CSV header has the column "${twice}" twice: rename one`);
  const keyAt = keyColumn === undefined ? -1 : names.indexOf(keyColumn);
  if (keyColumn !== undefined && keyAt < 0)
    return new Misuse(`The CSV header has no column "${keyColumn}". Its columns: ${names.join(', ')}`);
  const width = names.findLastIndex(name => name !== '') + 1;
  const wrong = rows.find(
    ({ cells }) => cells.length < width || cells.some((cell, index) => cell !== '' && !names[index]),
  );
  if (wrong !== undefined) {
    return new Misuse(
      `Line ${wrong.line} of the CSV does not fit the header in line ${header.line} (${names.join(', ')}): remove titles and notes, name each column, and quote cells with separators`,
    );
  }
  return rows.map(({ cells }) => ({
    key: cells[keyAt] || undefined,
    value: JSON.stringify(
      Object.fromEntries(names.map((name, index) => [name, cells[index]]).filter(([name]) => name !== '')),
    ),
  }));
}

async function readTable(text: string): Promise<{ cells: string[]; line: number }[] | Misuse> {
  const { parse } = await import('csv-parse/sync');
  const declared = /^sep=(.)[\r\n]/i.exec(text)?.[1];
  const rows: { cells: string[]; line: number }[] = [];
  try {
    parse(declared === undefined ? text : text.slice('sep=;'.length), {
      delimiter: declared ?? separatorOf(text),
      record_delimiter: ['\r\n', '\n', '\r'],
      relax_column_count: true,
      skip_records_with_empty_values: true,
      on_record: (cells, { lines }) => void rows.push({ cells, line: lines }),
    });
  } catch (error) {
    return new Misuse(`The input is not valid CSV: ${(error as Error).message}`);
  }
  return rows;
}

/**
 * The first separator that all lines have equally often outside quotes: files with semicolons do not quote commas.
 * Otherwise the most frequent one in the first line that has any.
 */
function separatorOf(text: string): string {
  const lines = text.replace(/"[^"]*"/g, '').match(/[\t;,|].*/g) ?? [','];
  const width = (separator: string, line = lines[0]!) => line.split(separator).length;
  const used = SEPARATORS.filter(each => width(each) > 1);
  return (
    used.find(each => lines.every(line => width(each, line) === width(each))) ??
    used.toSorted((one, other) => width(other) - width(one))[0]!
  );
}
