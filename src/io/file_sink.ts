import fs from 'node:fs';
import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import { blocking } from './blocked_time.ts';
import { processDescriptors } from './descriptor_table.ts';
import { StderrSink } from './stderr_sink.ts';

/** The lines may name users and addresses. */
const ONLY_OWNER = 0o600;

/**
 * Appends log lines to a file. It is opened for each line, so programs such as logrotate may rename it at any time. Lines
 * that can't be written there go to stderr.
 */
export class FileSink {
  readonly #path: string;
  readonly #stderr = new StderrSink();

  private constructor(path: string) {
    this.#path = path;
  }

  /** @returns a failure if this process can't write to the file */
  static open(path: string): FileSink | Failure {
    try {
      fs.appendFileSync(path, '', { mode: ONLY_OWNER });
      return new FileSink(path);
    } catch (error) {
      return new Failure(Errors.INVALID_CONFIG, `Cannot write to ${path}: ${(error as Error).message}`);
    }
  }

  write(line: string): void {
    try {
      processDescriptors.withRoom(this.#path, () =>
        blocking(() => fs.appendFileSync(this.#path, line, { mode: ONLY_OWNER })),
      );
    } catch {
      this.#stderr.write(line);
    }
  }
}
