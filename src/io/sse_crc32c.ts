import fs from 'node:fs';
import type { Crc32c } from '../records/crc32c.ts';
import { loadNative } from '../records/load_native.ts';

/** Enough for the first CPU. Linux takes long to describe all CPUs of a large machine. */
const FIRST_CPU_BYTES = 4096;

/**
 * Loads the fastest CRC-32C, a binary for Linux x64 with glibc. Undefined on other systems, and unless Linux lists SSE 4.2
 * for the CPU: without these instructions the binary ends the process, and QEMU's default CPU lacks them.
 */
export function sseCrc32c(cpuFile = '/proc/cpuinfo'): Crc32c | undefined {
  return hasSse42(cpuFile) ? loadNative<{ crc32c: Crc32c }>('crc32c-sse42')?.crc32c : undefined;
}

function hasSse42(cpuFile: string): boolean {
  let file: number | undefined;
  try {
    file = fs.openSync(cpuFile, 'r');
    const start = Buffer.alloc(FIRST_CPU_BYTES);
    return /^flags\b.* sse4_2\b/m.test(start.toString('latin1', 0, fs.readSync(file, start)));
  } catch {
    return false;
  } finally {
    if (file !== undefined) fs.closeSync(file);
  }
}
