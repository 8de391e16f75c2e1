import fs from 'node:fs';
import path from 'node:path';
import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import { fileText } from '../model/file_text.ts';
import type { ProviderHost } from '../settings/config_providers.ts';

/** The size of a file that a config provider reads. A bundle of all public CAs has a quarter of a MiB. */
const MAX_PROVIDED_FILE_BYTES = 4 * 1024 * 1024;

/** Gives config providers the files of this machine. */
export function providerHost(environment: NodeJS.ProcessEnv): ProviderHost {
  return { environment, readFile, isInside };
}

function readFile(file: string): string | Failure {
  let descriptor: number | undefined;
  try {
    // The normalized path is the one that isInside has checked: `link/..` would lead elsewhere.
    descriptor = fs.openSync(path.resolve(file), 'r');
    // Pipes and devices have no size, so only reading tells whether there is too much.
    const buffer = Buffer.alloc(MAX_PROVIDED_FILE_BYTES + 1);
    for (let length = 0; length < buffer.length; ) {
      const count = fs.readSync(descriptor, buffer, length, buffer.length - length, null);
      if (count === 0) return fileText(buffer.subarray(0, length));
      length += count;
    }
    return new Failure(Errors.INVALID_CONFIG, `the file is larger than ${MAX_PROVIDED_FILE_BYTES} bytes`);
  } catch (error) {
    return new Failure(Errors.INVALID_CONFIG, (error as Error).message);
  } finally {
    if (descriptor !== undefined) fs.closeSync(descriptor);
  }
}

function isInside(file: string, parent: string): boolean {
  const relative = path.relative(parent, file);
  return !path.isAbsolute(relative) && relative.split(path.sep)[0] !== '..';
}
