/* Bundles tests with what they import: loading hundreds of modules one by one takes longer than most tests. */
import fs from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { type BuildOptions, build, type Metafile, type Plugin, transform } from 'esbuild';
import type { Job, TestFile } from './test_jobs.ts';

const EXTENSION = '.mjs';

/** Gives a bundled module the place of its source: tests find fixtures and programs by it. */
const SOURCE_PLACES: Plugin = {
  name: 'source places',
  setup({ onLoad }) {
    onLoad({ filter: /\.tsx?$/ }, async ({ path: file }) => {
      const source = await fs.promises.readFile(file, 'utf8');
      if (!source.includes('import.meta')) return undefined;
      const places = {
        sourceUrl: pathToFileURL(file).href,
        sourceFolder: path.dirname(file),
        sourceFile: file,
      };
      const declared = Object.entries(places).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
      return { contents: `const ${declared.join()};${source}`, loader: file.endsWith('x') ? 'tsx' : 'ts' };
    });
  },
};

/** The options for a bundle that runs on Node.js, from a folder below node_modules. */
export const BUNDLING = {
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'node20.19',
  packages: 'external',
  plugins: [SOURCE_PLACES],
  define: {
    'import.meta.url': 'sourceUrl',
    'import.meta.dirname': 'sourceFolder',
    'import.meta.filename': 'sourceFile',
  },
  logLevel: 'warning',
} satisfies BuildOptions;

export async function bundleTests(tests: readonly string[], folder: string): Promise<TestFile[]> {
  const { metafile } = await build({
    entryPoints: [...tests],
    outbase: '.',
    outdir: folder,
    outExtension: { '.js': EXTENSION },
    ...BUNDLING,
    splitting: true,
    sourcemap: 'linked',
    sourcesContent: false,
    metafile: true,
  });
  const modules = new Map<string, ReturnType<typeof readModule>>();
  const read = (file: string) => modules.get(file) ?? modules.set(file, readModule(file)).get(file)!;
  return await Promise.all(
    tests.map(async file => {
      const parts = await Promise.all(withHelpers(file, metafile).map(read));
      return {
        file,
        sources: parts.map(part => part.source),
        hasTopLevelAwait: parts.some(part => part.hasTopLevelAwait),
      };
    }),
  );
}

async function readModule(file: string): Promise<{ source: string; hasTopLevelAwait: boolean }> {
  const source = fs.readFileSync(file, 'utf8');
  // The module has been bundled, so nothing else is wrong with it.
  const isRefused = () =>
    transform(source, { loader: 'ts', supported: { 'top-level-await': false } }).then(
      () => false,
      () => true,
    );
  return { source, hasTopLevelAwait: source.includes('await') && (await isRefused()) };
}

function withHelpers(test: string, { inputs }: Metafile): string[] {
  const files = new Set([test]);
  for (const file of files) {
    for (const { path: imported, external } of inputs[file]!.imports) {
      if (external !== true && !imported.startsWith('src/')) files.add(imported);
    }
  }
  return [...files];
}

/** Writes a program for each job, beside the bundled tests. @returns their paths, which sort as the jobs do */
export function writeJobs(jobs: readonly Job[], folder: string): string[] {
  return jobs.map(({ name, files }, at) => {
    const program = path.join(folder, 'jobs', String(at).padStart(4, '0'), `${name}${EXTENSION}`);
    fs.mkdirSync(path.dirname(program), { recursive: true });
    fs.writeFileSync(program, programOf(files, folder));
    return program;
  });
}

/** Each of several files becomes a suite, so that its hooks apply to its own tests only. */
function programOf(files: readonly string[], folder: string): string {
  const bundled = (file: string) => path.join(folder, file.replace(/\.ts$/, EXTENSION));
  const quote = JSON.stringify;
  if (files.length === 1) return `import ${quote(pathToFileURL(bundled(files[0]!)))};`;
  return [
    "import { createRequire } from 'node:module';",
    "import { describe } from 'node:test';",
    'const require = createRequire(import.meta.url);',
    ...files.map(file => `describe(${quote(file)}, () => void require(${quote(bundled(file))}));`),
  ].join('\n');
}
