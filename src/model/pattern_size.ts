/** Size of a client's regular expression with its repetitions written out. RE2 compiles each copy separately. */
export const MAX_EXPANDED_PATTERN_SIZE = 20_000;

/** Quoted text, an escape, a character class, flags, a counted repetition, or any other character. */
const TOKEN =
  /\\Q(?<quoted>.*?)(?:\\E|$)|\\[pPx]\{[\w^]*\}|\\.|\[\^?\]?(?:\[:\^?[a-z]+:\]|\\.|[^\]])*\]?|(?<flags>\(\?[a-zA-Z-]*\))|\{(?<min>\d{1,4})(?:,(?<max>\d{0,4}))?\}|./gs;

/** Whether an RE2 expression exceeds {@link MAX_EXPANDED_PATTERN_SIZE}. It is not compiled for this. */
export function isPatternTooLarge(pattern: string): boolean {
  const groupStarts: number[] = [];
  let size = 0;
  /** The size before the item that a repetition would apply to. */
  let itemStart = 0;
  for (const { 0: token, groups: { quoted, flags, min, max } = {} } of pattern.matchAll(TOKEN)) {
    if (flags !== undefined || quoted === '') continue;
    if (min !== undefined) {
      size += (size - itemStart) * Math.max(0, Number(max || min) - 1);
    } else {
      if (token === '(') groupStarts.push(size);
      size += quoted?.length ?? 1;
      if (token === ')') itemStart = groupStarts.pop() ?? 0;
      else if (!'*+?'.includes(token)) itemStart = size - 1;
    }
    if (size > MAX_EXPANDED_PATTERN_SIZE) return true;
  }
  return false;
}
