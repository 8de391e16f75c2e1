import assert from 'node:assert/strict';
import { test } from 'node:test';
import { arrayElements, csvRows } from '../../src/cli/records/whole_input.ts';
import { failed } from '../../src/model/failure.ts';

test('CSV gives the same rows however it was saved', async () => {
  for (const text of ['id,n\n07,"1,5"', 'id;n\r\n\r\n07;1,5\r\n;\r\n', 'sep=;\n"id";n;\n07;1,5;']) {
    assert.deepEqual(await csvRows(text, 'id'), [{ key: '07', value: '{"id":"07","n":"1,5"}' }]);
  }
  for (const text of ['Title\na;b\n1;2', 'a,a\n1,2', 'a,b\n1', 'a,b\n"1,2'])
    assert.ok(failed(await csvRows(text)), text);
});

test('commas in the header of a file with semicolons are text', async () => {
  assert.deepEqual(await csvRows('Name, first;Sum, EUR\nDoe, J;1,5'), [
    { key: undefined, value: '{"Name, first":"Doe, J","Sum, EUR":"1,5"}' },
  ]);
});

test('elements of an array keep their digits and texts', () => {
  assert.deepEqual(arrayElements('[ {"a": [1, 12345678901234567890]},\n"x, \\"]" ]'), [
    '{"a":[1,12345678901234567890]}',
    '"x, \\"]"',
  ]);
  assert.ok(failed(arrayElements('{}')));
});
