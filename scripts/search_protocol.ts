/* npm run suite -- protocol [--large] [NAME…]: searches the states of src/replica/PROTOCOL.md, without and with deliberate bugs. */
import fs from 'node:fs';
import { pathToFileURL } from 'node:url';
import type { Mutant } from '../src/simulation/mutants/mutant.ts';
import type { search } from '../src/simulation/protocol/search.ts';
import { SEARCHES } from '../src/simulation/protocol/searches.ts';
import { buildSimulator, makeBundleFolder } from './mutants/build_mutant.ts';

const size = process.argv.includes('--large') ? 'large' : 'small';
const named = process.argv.slice(2).filter(word => word !== '--large');
if (named.some(name => !Object.hasOwn(SEARCHES, name))) {
  console.error(
    `npm run suite -- protocol [--large] [NAME…]\nThe names are: ${Object.keys(SEARCHES).join(', ')}`,
  );
  process.exit(2);
}

const folder = makeBundleFolder();
process.on('exit', () => fs.rmSync(folder, { recursive: true }));

async function loadSearch(bug: Mutant | undefined): Promise<typeof search> {
  const file = `${folder}/${bug?.name ?? 'correct'}.mjs`;
  await buildSimulator(file, bug, 'src/simulation/protocol/search.ts');
  return (await import(pathToFileURL(file).href)).search;
}

const counts = { passed: 0, failed: 0 };
for (const name of named.length > 0 ? named : Object.keys(SEARCHES)) {
  const { bugs, further = [], [size]: main } = SEARCHES[name]!;
  const runs = [
    ...[undefined, ...bugs].map(bug => ({ bug, bounds: main })),
    ...(size === 'large' ? further : []).map(bounds => ({ bug: undefined, bounds })),
  ];
  for (const { bounds, bug } of runs) {
    const { states, violation } = (await loadSearch(bug))(bounds);
    const isRight = (violation === undefined) === (bug === undefined);
    counts[isRight ? 'passed' : 'failed']++;
    const finding = (isRight ? violation?.split(':')[0] : violation) ?? 'all promises hold';
    console.log(
      `${isRight ? 'ok    ' : 'FAILED'} ${name}${bug === undefined ? '' : ` with ${bug.name}`}, ${states} states: ${finding}`,
    );
  }
}
console.log(`${counts.passed} passed, ${counts.failed} failed`);
process.exitCode = counts.failed > 0 ? 1 : 0;
