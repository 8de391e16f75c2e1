import fs from 'node:fs';
import path from 'node:path';

const FILE = '.http-port';

/** Reads the port at which the node of this log directory had its console last; undefined if none is noted. */
export function notedHttpPort(logDir: string): number | undefined {
  try {
    return Number(fs.readFileSync(path.join(logDir, FILE), 'utf8'));
  } catch {
    return undefined;
  }
}

export function noteHttpPort(logDir: string, port: number): void {
  try {
    fs.writeFileSync(path.join(logDir, FILE), `${port}\n`);
  } catch {
    // Without the note, another port may be chosen at the next start.
  }
}
