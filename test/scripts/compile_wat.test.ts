import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { compileWat, WAT_FILES } from '../../scripts/compile_wat.ts';

test('the compiled programs are up to date: `npm run build -- wat`', async () => {
  for (const file of WAT_FILES) {
    const { path, source } = await compileWat(file);
    assert.equal(fs.readFileSync(path, 'utf8'), source);
  }
});
