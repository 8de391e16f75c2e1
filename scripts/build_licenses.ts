import fs from 'node:fs';
import path from 'node:path';
import type { Metafile } from 'esbuild';

const LICENSE_FILE = /^(licen[cs]e|copying|notice)/i;

/** The folders of the packages in a bundle. */
export function bundledPackages({ inputs }: Metafile): string[] {
  const folders = Object.keys(inputs).map(
    input => /^(.*node_modules\/(?:@[^/]+\/)?[^/]+)\//.exec(input)?.[1],
  );
  return [...new Set(folders)].filter(folder => folder !== undefined).sort();
}

/** The licences of the packages in a bundle, which go wherever the bundle goes. */
export function licensesOf(metafile: Metafile): string {
  const texts = bundledPackages(metafile).map(folder => {
    const { name, version, license } = JSON.parse(fs.readFileSync(path.join(folder, 'package.json'), 'utf8'));
    const files = fs.readdirSync(folder).filter(file => LICENSE_FILE.test(file));
    const text = files.map(file => fs.readFileSync(path.join(folder, file), 'utf8').trim()).join('\n\n');
    return `${name} ${version}: ${license}\n\n${text}`;
  });
  return `This folder has parts of these packages.\n\n${texts.join(`\n\n${'-'.repeat(80)}\n\n`)}\n`;
}
