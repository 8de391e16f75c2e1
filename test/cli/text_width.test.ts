import assert from 'node:assert/strict';
import { test } from 'node:test';
import { table } from '../../src/cli/output/blocks.ts';
import type { Painter } from '../../src/cli/output/painter.ts';
import { shortenToWidth, widthOf } from '../../src/cli/output/text_width.ts';

const plain = (text: string) => text;
const paint = { bold: plain, dim: plain } as Painter;

function lines(names: readonly string[], columns?: number): string[] {
  const block = table<string>(
    [
      { header: 'NAME', value: plain, canBeShortened: true },
      { header: 'N', value: () => 1 },
    ],
    names,
    { empty: '' },
  );
  return block.render({ columns, isWide: false, paint, program: 'odradek' }).split('\n').slice(1);
}

test('widths count the cells of a terminal', () => {
  const texts = [
    'abc',
    '日本語',
    '한글'.normalize('NFD'),
    '👨‍👩‍👧',
    '🇩🇪',
    'x\u0301',
    '\u001b[1mab\u001b[22m',
  ];
  assert.deepEqual(texts.map(widthOf), [3, 6, 4, 2, 2, 1, 2]);
});

test('columns stay aligned after wide characters', () => {
  assert.deepEqual(lines(['注文履歴', 'orders', '🇩🇪']), ['注文履歴   1', 'orders     1', '🇩🇪         1']);
});

test('values are shortened between characters', () => {
  assert.equal(lines(['注'.repeat(12)], 20)[0], `${'注'.repeat(7)}…    1`);
  assert.equal(shortenToWidth('a👨‍👩‍👧👨‍👩‍👧', 4), 'a👨‍👩‍👧');
  assert.equal(shortenToWidth('𠮷𠮷𠮷', 3), '𠮷');
  assert.equal(shortenToWidth('short', 10), 'short');
});
