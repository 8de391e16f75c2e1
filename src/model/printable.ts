/* Text from clients and other programs, made safe for a terminal. */

/** Characters that a terminal obeys or hides. Joiners and tags that compose other scripts and emoji are harmless. */
const UNPRINTABLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}](?<!\P{ASCII}[\u200c\u200d]|[\u{10000}-\u{10ffff}])/gu;
/** A quick test that spares most texts the search for {@link UNPRINTABLE}. */
const BEYOND_ASCII_LINES = /[^ -~\n\t]/;

/** The form that JSON, YAML and `$'…'` in a shell read as the character. */
const escapeOf = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Replaces the characters that a terminal would obey or hide, such as ESC, with their codes: `\u001b`. */
export function printable(text: string): string {
  return text.replace(UNPRINTABLE, escapeOf);
}

/** As {@link printable}, but keeps tabs and line ends. JSON keeps its meaning. */
export function printableLines(text: string): string {
  if (!BEYOND_ASCII_LINES.test(text)) return text;
  return text.replace(UNPRINTABLE, (character, at: number) => {
    const isLayout = character === '\n' || character === '\t' || text.startsWith('\r\n', at);
    return isLayout ? character : escapeOf(character);
  });
}
