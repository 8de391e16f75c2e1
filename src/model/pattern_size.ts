/** Size of a client's regular expression with its repetitions written out. RE2 compiles each copy separately. */
const MAX_EXPANDED_PATTERN_SIZE = 20_000;
/** The cost of a Unicode class such as `\pL`, which has hundreds of ranges. */
const UNICODE_CLASS_SIZE = 100;
/** Ignoring case visits each character of a range. So many count as one. */
const FOLDED_PER_UNIT = 8;
const LAST_CASED_CHARACTER = 0x1e943;
/** Parsing a longer expression is slow, whatever it expands to. */
const MAX_PATTERN_CHARACTERS = 32_767;

const TOO_LARGE = `its repetitions expand to more than ${MAX_EXPANDED_PATTERN_SIZE} characters: use * or + instead of large counts, and fewer Unicode classes`;

/** Quoted text, an escape, a character class, flags, a counted repetition, or any other character. */
const TOKEN =
  /\\Q(?<quoted>.*?)(?:\\E|$)|\\[pPx]\{[\w^]*\}|\\.|\[\^?\]?(?:\[:\^?[a-z]+:\]|\\.|[^\]])*\]?|(?<flags>\(\?[a-zA-Z-]*\))|\{(?<min>\d{1,4})(?:,(?<max>\d{0,4}))?\}|./gs;

/**
 * Checks the size of a new RE2 expression without compiling it. Stored expressions are not checked: they must keep working.
 * @returns what is wrong; undefined if it is small enough
 */
export function patternSizeProblem(pattern: string, { ignoresCase = false } = {}): string | undefined {
  if (pattern.length > MAX_PATTERN_CHARACTERS) return `it has more than ${MAX_PATTERN_CHARACTERS} characters`;
  const mayFold = ignoresCase || /\(\?[a-zA-Z]*i/.test(pattern);
  /** Repetitions share their classes, so each counts once. */
  let classesSize = 0;
  const groupStarts: number[] = [];
  let size = 0;
  /** The size before the item that a repetition would apply to. */
  let itemStart = 0;
  for (const { 0: token, groups: { quoted, flags, min, max } = {} } of pattern.matchAll(TOKEN)) {
    if (flags !== undefined || quoted === '') continue;
    if (min !== undefined) {
      size += (size - itemStart) * Math.max(0, Number(max || min) - 1);
    } else {
      if (quoted === undefined) classesSize += classSize(token, mayFold);
      if (token === '(') groupStarts.push(size);
      size += quoted?.length ?? 1;
      if (token === ')') itemStart = groupStarts.pop() ?? 0;
      else if (!'*+?'.includes(token)) itemStart = size - 1;
    }
    if (size + classesSize > MAX_EXPANDED_PATTERN_SIZE) return TOO_LARGE;
  }
  return undefined;
}

function classSize(token: string, mayFold: boolean): number {
  let size = UNICODE_CLASS_SIZE * (token.match(/\\[pP]/g)?.length ?? 0);
  if (!mayFold) return size;
  for (const [, hex, character] of token.matchAll(/-(?:\\x\{([\da-fA-F]+)\}|\\?(\P{ASCII}))/gu)) {
    const end = hex === undefined ? character!.codePointAt(0)! : Number.parseInt(hex, 16);
    size += Math.min(end, LAST_CASED_CHARACTER) / FOLDED_PER_UNIT;
  }
  return size;
}
