import { parseSync } from 'oxc-parser';
import type { Finding } from './structure.ts';

/** A comment that begins with one of these has no noun that says what it is about. */
const NO_NOUN = /^(Who|What|Whose|Whoever|Whatever|Of|That|Behind|How long|How many)\b/;

/** Words that have a plainer one, which Kafka's users know. */
const PLAINER: readonly (readonly [word: RegExp, plainer: string])[] = [
  [/\bbehind the (end|last)\b/, 'past the end'],
  [/\banew\b/, 'again'],
  [/\bparts? ways\b/, 'diverges'],
];

/** The comments of a file that a reader may have to read twice, by the few rules that a program can check. */
export function checkWording(path: string, source: string): Finding[] {
  const findings: Finding[] = [];
  let end = 0;
  for (const comment of parseSync(path, source).comments) {
    // Lines of one paragraph are comments of their own.
    const isContinued =
      comment.type === 'Line' && end > 0 && /^\n[ \t]*$/.test(source.slice(end, comment.start));
    end = comment.end;
    const text = comment.value.replaceAll(/\n\s*\*/g, ' ').replace(/^[*\s]+/, '');
    const line = source.slice(0, comment.start).split('\n').length;
    if (!isContinued && NO_NOUN.test(text)) {
      findings.push({
        path,
        line,
        text: `begin this comment with the noun that it is about: ${text.slice(0, 60)}`,
      });
    }
    for (const [word, plainer] of PLAINER) {
      const found = word.exec(text);
      if (found !== null) findings.push({ path, line, text: `"${found[0]}": say "${plainer}"` });
    }
  }
  return findings;
}
