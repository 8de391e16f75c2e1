import type { DiskFile } from '../model/ports.ts';
import { DiskError, type FileRange } from '../model/ports.ts';

/** A part of a file that a simulated system sends. It is read when the connection takes it, as it is then. */
export class SimulatedFileRange implements FileRange {
  readonly byteLength: number;
  readonly #handle: DiskFile;
  readonly #position: number;
  readonly #failed: (error: DiskError) => void;

  /** @param handle one that only this range uses */
  constructor(handle: DiskFile, position: number, length: number, failed: (error: DiskError) => void) {
    this.#handle = handle;
    this.#position = position;
    this.byteLength = length;
    this.#failed = failed;
  }

  release(): void {
    this.#handle.close();
  }

  /** The bytes from `start` to `end`; undefined if they can't be sent. */
  bytes(start: number, end: number): Buffer | undefined {
    try {
      const bytes = this.#handle.readNow(this.#position + start, end - start);
      return bytes.length < end - start ? undefined : bytes;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#failed(error);
      return undefined;
    }
  }
}
