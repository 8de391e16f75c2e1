import { printable, printableLines } from '../../../model/printable.ts';

/** Quotes a client's name for a shell, because people paste the commands of alerts. */
export function shellWord(text: string): string {
  if (/^[\w.:@%+=,/-]+$/.test(text)) return text;
  if (printableLines(text) === text) return `'${text.replaceAll("'", "'\\''")}'`;
  // A quote becomes a code too, so that it can't end the word in a shell without $'…'.
  return `$'${printable(text.replaceAll('\\', '\\\\').replaceAll("'", '\\x27'))}'`;
}
