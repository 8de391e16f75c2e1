import fs from 'node:fs';
import { failed } from '../../model/failure.ts';
import { fileText } from '../../model/file_text.ts';
import { typographicQuotesIn } from '../../model/typographic_quotes.ts';
import { Misuse } from '../exit_codes.ts';

export function readText(file: string): string | Misuse {
  try {
    return fileText(fs.readFileSync(file));
  } catch (error) {
    return new Misuse(`Cannot read ${file}: ${(error as Error).message}`);
  }
}

export function readJsonFile(file: string): { readonly text: string; readonly value: unknown } | Misuse {
  const text = readText(file);
  if (failed(text)) return text;
  try {
    return { text, value: JSON.parse(text) };
  } catch (error) {
    const quotes = typographicQuotesIn(text);
    return new Misuse(
      `${file} is not valid JSON: ${quotes === undefined ? (error as Error).message : `it ${quotes}`}`,
    );
  }
}

/** Reads a file in the form that Kafka's tools share: `{"partitions": […]}`. The caller checks the items. */
export function readPartitionList(
  file: string,
): { readonly text: string; readonly list: unknown[] } | Misuse {
  const read = readJsonFile(file);
  if (failed(read)) return read;
  const list = (read.value as { partitions?: unknown } | null)?.partitions;
  return Array.isArray(list) ? { text: read.text, list } : new Misuse(`${file} lacks the list "partitions"`);
}
