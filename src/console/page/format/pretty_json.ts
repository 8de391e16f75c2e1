/** A piece of JSON text, and its kind for syntax colours. */
interface JsonToken {
  readonly kind: 'key' | 'string' | 'number' | 'word' | 'punctuation' | 'space';
  readonly text: string;
}

const TOKEN = /\s+|"(?:[^"\\]|\\.)*"?|-?\d[\d.eE+-]*|[A-Za-z]+|[[\]{},:]|./gsu;
/** Maximum indentation, so that deeply nested text stays on the screen. */
const MAX_INDENT = 40;

/**
 * Indents JSON text without parsing its values. So numbers keep all digits, duplicate keys stay, and truncated text
 * works.
 */
export function prettyJson(text: string): JsonToken[] {
  const tokens: JsonToken[] = [];
  let depth = 0;
  const push = (kind: JsonToken['kind'], part: string) => tokens.push({ kind, text: part });
  const newLine = () => push('space', `\n${'  '.repeat(Math.min(depth, MAX_INDENT))}`);
  const parts = (text.match(TOKEN) ?? []).filter(part => !/^\s+$/.test(part));
  for (const [at, part] of parts.entries()) {
    const next = parts[at + 1];
    if (part === '{' || part === '[') {
      push('punctuation', part);
      if (next === '}' || next === ']') continue;
      depth++;
      newLine();
    } else if (part === '}' || part === ']') {
      const before = parts[at - 1];
      if (before !== '{' && before !== '[') {
        depth = Math.max(0, depth - 1);
        newLine();
      }
      push('punctuation', part);
    } else if (part === ',') {
      push('punctuation', part);
      newLine();
    } else if (part === ':') push('punctuation', ': ');
    else if (part.startsWith('"')) push(next === ':' ? 'key' : 'string', part);
    else push(/^-?\d/.test(part) ? 'number' : 'word', part);
  }
  return tokens;
}
