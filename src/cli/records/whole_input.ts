/* Inputs that are read and checked as a whole before a record is sent: CSV, and a JSON array. */
import { isUtf8 } from 'node:buffer';
import { Misuse } from '../exit_codes.ts';

const MAX_INPUT_MB = 64;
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
