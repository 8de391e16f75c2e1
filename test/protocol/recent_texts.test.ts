import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecentTexts } from '../../src/protocol/recent_texts.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { pick } from '../support/mutate.ts';

for (const encoding of ['utf8', 'base64url'] as const) {
  test(`texts in ${encoding} are those of the bytes, whatever was read before`, () => {
    const random = new SeededRandom(1);
    const texts = new RecentTexts(encoding);
    // Few different bytes, so that texts repeat, begin alike and share slots.
    const buffer = Buffer.from(Array.from({ length: 200 }, () => pick([0, 0, 0, 97, 0xc3, 0xa4], random)));
    for (let round = 0; round < 50_000; round++) {
      const start = Math.floor(random.fraction() * 100);
      const length = Math.floor(random.fraction() * pick([4, 70], random));
      assert.equal(texts.of(buffer, start, length), buffer.toString(encoding, start, start + length));
    }
  });
}
