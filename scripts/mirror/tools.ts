/* The tools that the migration test and the mirror benchmark share. */

import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { promisify } from 'node:util';
import { THIS_BUILD } from '../../harness/engines.ts';

export const progress = (text: string): void =>
  console.error(`${process.uptime().toFixed(0).padStart(4)} s  ${text}`);

/** Runs the built command and returns its output. Rejects with its message if it fails. */
export async function odradek(args: readonly string[]): Promise<string> {
  return (await promisify(execFile)(THIS_BUILD, args, { maxBuffer: 2 ** 28 })).stdout;
}

/** @returns the file */
export function writeProperties(file: string, settings: Readonly<Record<string, unknown>>): string {
  fs.writeFileSync(
    file,
    Object.entries(settings)
      .map(([key, value]) => `${key}=${value}\n`)
      .join(''),
  );
  return file;
}
