import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { globSync } from '../../scripts/files.ts';

const FOLDERS = ['.', 'chaos', 'conformance'];

const documents = FOLDERS.flatMap(folder =>
  fs
    .readdirSync(folder)
    .filter(name => name.endsWith('.md'))
    .map(name => path.join(folder, name)),
).concat(globSync('docs', '.md'), globSync('src', '.md'));

/** The text of a document without its blocks of code. */
function proseOf(document: string): string {
  return fs.readFileSync(document, 'utf8').replaceAll(/^```.*?^```$/gms, '');
}

/** The anchors that GitHub gives to the headings of a document. */
function anchorsOf(document: string): Set<string> {
  const headings = [...proseOf(document).matchAll(/^#+ (.+)$/gm)].map(([, heading]) => heading!);
  return new Set(
    headings.map(heading =>
      heading
        .toLowerCase()
        .replace(/[^\p{L}\d_ -]/gu, '')
        .replaceAll(' ', '-'),
    ),
  );
}

test('links between documents lead to files and headings that exist', () => {
  const broken: string[] = [];
  let count = 0;
  for (const document of documents) {
    for (const [, link] of proseOf(document).matchAll(/\]\(([^)\s]+)\)/g)) {
      if (/^[a-z]+:/.test(link!)) continue;
      count++;
      const [file, anchor] = link!.split('#');
      const target = file === '' ? document : path.join(path.dirname(document), file!);
      const isThere = fs.existsSync(target) && (anchor === undefined || anchorsOf(target).has(anchor));
      if (!isThere) broken.push(`${document}: ${link}`);
    }
  }
  assert.ok(count > 50, `there are only ${count} links`);
  assert.deepEqual(broken, []);
});
