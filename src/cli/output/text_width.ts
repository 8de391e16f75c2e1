import stringWidth from 'fast-string-width';

/* Widths of text in the cells of a terminal: CJK characters and emoji take two, accents and colour codes none. */

const PRINTABLE_ASCII = /^[ -~]*$/;

export function widthOf(text: string): number {
  // macOS writes Korean file names as single letters, which a terminal composes.
  return PRINTABLE_ASCII.test(text) ? text.length : stringWidth(text.normalize());
}

/** The spaces that fill a text up to the width. */
export function paddingOf(text: string, width: number): string {
  return ' '.repeat(Math.max(0, width - widthOf(text)));
}

/** The longest beginning of a text that fits into the width. It never ends within a character. */
export function shortenToWidth(text: string, width: number): string {
  if (PRINTABLE_ASCII.test(text)) return text.slice(0, width);
  let used = 0;
  for (const { index, segment } of new Intl.Segmenter().segment(text)) {
    used += widthOf(segment);
    if (used > width) return text.slice(0, index);
  }
  return text;
}
