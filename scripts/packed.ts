/* The package as its users get it, and running programs beside it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';

interface Place {
  readonly cwd: string;
  /** The executable of Node that everything runs on. */
  readonly node: string;
  /** Folders whose programs come before the machine's. */
  readonly programs?: readonly string[];
}

/** Runs a program to its end. @returns what it printed. @throws with all of that when it fails */
export async function run(file: string, args: readonly string[], place: Place): Promise<string> {
  const folders = [path.dirname(place.node), ...(place.programs ?? []), process.env['PATH']];
  const env = { ...process.env, PATH: folders.join(path.delimiter) };
  const child = spawn(file, args, { cwd: place.cwd, env, stdio: ['ignore', 'pipe', 'pipe'] });
  const printed = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name].setEncoding('utf8').on('data', text => {
      printed[name] += text;
    });
  }
  const [status, signal] = await once(child, 'close');
  if (status === 0) return printed.stdout;
  const how = signal === null ? `ended with ${status}` : `was ended by ${signal}`;
  throw new Error(`${path.basename(file)} ${args.join(' ')} ${how}\n${printed.stdout}${printed.stderr}`);
}

/** Packs the package into a folder. @returns the file */
export async function pack(folder: string): Promise<string> {
  await run('npm', ['pack', '--pack-destination', folder], { cwd: process.cwd(), node: process.execPath });
  return path.join(folder, fs.readdirSync(folder).find(name => name.endsWith('.tgz'))!);
}
