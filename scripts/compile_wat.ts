/* npm run build -- wat: compiles the programs in WebAssembly's text format into the modules beside them. */
import fs from 'node:fs';
import { pathToFileURL } from 'node:url';
import wabt from 'wabt';

export const WAT_FILES = ['src/records/compression/lz4_decoder.wat'] as const;

/** The module for a program `name.wat`: `name.ts`, which exports the program as bytes. */
export async function compileWat(file: string): Promise<{ readonly path: string; readonly source: string }> {
  const { parseWat } = await wabt();
  const { buffer } = parseWat(file, fs.readFileSync(file, 'utf8'), {
    bulk_memory: true,
    simd: true,
  }).toBinary({});
  const text = Buffer.from(buffer).toString('base64');
  const name = file.split('/').at(-1)!;
  const source = `/** Compiled from ${name} by \`npm run build -- wat\`. */
export const PROGRAM = Buffer.from(
  '${text}',
  'base64',
);
`;
  return { path: file.replace(/\.wat$/, '.ts'), source };
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  for (const file of WAT_FILES) {
    const { path, source } = await compileWat(file);
    fs.writeFileSync(path, source);
  }
}
