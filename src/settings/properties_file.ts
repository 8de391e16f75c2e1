import { type Pair, parseLines } from 'dot-properties';

interface PropertyLine {
  readonly key: string;
  readonly value: string;
  /** The value as it is in the file, with its escape sequences. */
  readonly written: string;
  /** From 1. */
  readonly line: number;
}

/** Parses a file in the format of java.util.Properties. */
export function parsePropertiesFile(text: string): readonly PropertyLine[] {
  const source = text.replace(/^\uFEFF/, '').replaceAll(/\r\n?/g, '\n');
  const pairs: PropertyLine[] = [];
  let line = 1;
  let position = 0;
  for (const node of parseLines(source, true)) {
    if (node.type !== 'PAIR') continue;
    const { key, value, range } = node as Required<Pair>;
    for (; position < range[0]; position++) if (source[position] === '\n') line++;
    pairs.push({ key, value, written: source.slice(range[2], range[3]), line });
  }
  return pairs;
}

/** Writes a value so that {@link parsePropertiesFile} and Java read it as it is. */
export function propertyValue(value: string): string {
  return value
    .replaceAll('\\', '\\\\')
    .replaceAll('\n', '\\n')
    .replaceAll('\r', '\\r')
    .replace(/^\s/, '\\$&');
}
