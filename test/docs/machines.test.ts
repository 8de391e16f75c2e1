/* Rendered Markdown hides the text after a block's three ticks, so a machine that is named there reaches no reader. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { globSync } from '../../scripts/files.ts';
import { placeOf, readSteps } from './steps_of_document.ts';

/** A language, with the words that only tests need. */
const FENCE = /^(?:\w*|sh (?:again|install|start)|\w+ from \S+|properties [\w.]+|text of the first start)$/;

/** The blocks of a page whose machine a reader can't see. If one block names a machine, all must. */
function problemsOf(page: string): string[] {
  const fences = Array.from(page.matchAll(/^ *```(.*)$/gm), ([, info]) => info!);
  const hidden = fences.filter(info => !FENCE.test(info)).map(info => `Markdown hides "${info}"`);
  if (!/^# (?:On|\/\S+ on) /m.test(page)) return hidden;
  const unplaced = readSteps(page).filter(({ block }) => placeOf(block) === undefined);
  return [...hidden, ...unplaced.map(({ block }) => `The block in line ${block.line} names no machine`)];
}

test('the blocks of the manual show their machines', () => {
  const problems = ['README.md', ...globSync('docs', '.md')].flatMap(page =>
    problemsOf(fs.readFileSync(page, 'utf8')).map(text => `${page}: ${text}`),
  );
  assert.deepEqual(problems, []);
});

test('a block that hides its machine, or lacks one beside others, is found', () => {
  const block = (info: string, text: string) => `\`\`\`${info}\n${text}\n\`\`\`\n`;
  const good = block('sh again', '# On log1, log2 and log3\nls') + block('text', 'data');
  assert.deepEqual(problemsOf(good + block('properties', '# /etc/a.properties on log1\nnode.id=1')), []);
  for (const info of ['sh on log1', 'sh on log1 again', 'properties /etc/a.properties on log1'])
    assert.deepEqual(problemsOf(block(info, 'ls')), [`Markdown hides "${info}"`]);
  assert.deepEqual(problemsOf(good + block('sh', 'ls')), ['The block in line 8 names no machine']);
});
