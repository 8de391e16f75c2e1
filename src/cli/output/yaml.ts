import { Document, visit } from 'yaml';
import { printableLines } from '../../model/printable.ts';

/** Writes a value as YAML. A bigint is a number with all of its digits. */
export function toYaml(value: unknown): string {
  const document = new Document(value, { aliasDuplicateObjects: false });
  visit(document, {
    Scalar(_, node) {
      // The codes that replace unprintable characters keep their meaning only in double quotes.
      if (typeof node.value === 'string' && printableLines(node.value) !== node.value)
        node.type = 'QUOTE_DOUBLE';
    },
  });
  return document.toString({ lineWidth: 0 });
}
