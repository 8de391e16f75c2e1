import fs from 'node:fs';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { applyMutant } from '../../src/simulation/mutants/apply_mutant.ts';
import type { Mutant } from '../../src/simulation/mutants/mutant.ts';
import { BUNDLING } from '../bundle_tests.ts';

const inProject = (path: string) => fileURLToPath(new URL(`../../${path}`, import.meta.url));

/** Bundles the simulator or another program, with a bug if there is one. */
export async function buildSimulator(
  outfile: string,
  mutant?: Mutant,
  entry = 'scripts/sim.ts',
): Promise<void> {
  const plugins = [...(mutant === undefined ? [] : [withBug(mutant)]), ...BUNDLING.plugins];
  await build({ ...BUNDLING, entryPoints: [inProject(entry)], outfile, plugins });
}

/** @returns a new folder in which bundles find their packages */
export function makeBundleFolder(): string {
  fs.mkdirSync(inProject('node_modules/.cache'), { recursive: true });
  return fs.mkdtempSync(inProject('node_modules/.cache/mutants-'));
}

function withBug(mutant: Mutant): Plugin {
  const file = inProject(`src/${mutant.file}`);
  return {
    name: 'mutant',
    setup({ onLoad }) {
      onLoad({ filter: /\.ts$/ }, ({ path }) =>
        path === file
          ? { contents: applyMutant(mutant, fs.readFileSync(file, 'utf8')), loader: 'ts' }
          : undefined,
      );
    },
  };
}
