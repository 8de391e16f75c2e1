import { asBrokerEpoch, type BrokerEpoch } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import { readText, writeFileDurably } from '../files/durable_file.ts';

/*
 * `.kafka_cleanshutdown`: written after the broker closed all logs of the directory. JSON with a version and the broker
 * epoch (KIP-966).
 */

export const CLEAN_SHUTDOWN_FILE = '.kafka_cleanshutdown';
const VERSION = 0;

export interface CleanShutdown {
  /** Undefined if the file has no epoch: older brokers write none. */
  readonly brokerEpoch: BrokerEpoch | undefined;
}

/**
 * Reads the file and removes it durably. Unless it is written again, the next start finds an unclean shutdown.
 * @returns undefined if there was none
 * @throws {DiskError}
 */
export async function consumeCleanShutdown(
  disk: Disk,
  directory: string,
): Promise<CleanShutdown | undefined> {
  const path = `${directory}/${CLEAN_SHUTDOWN_FILE}`;
  const text = readText(disk, path);
  if (text === undefined) return undefined;
  disk.remove(path);
  await disk.syncDirectory(directory);
  return { brokerEpoch: epochIn(text) };
}

function epochIn(text: string): BrokerEpoch | undefined {
  // The epoch is an int64, which JSON.parse would round.
  const match = /"brokerEpoch"\s*:\s*(\d{1,19})\b/.exec(text);
  return match === null ? undefined : asBrokerEpoch(BigInt(match[1]!));
}

/** Writes the file durably. @param brokerEpoch -1 if the broker was never registered @throws {DiskError} */
export async function writeCleanShutdown(
  disk: Disk,
  directory: string,
  brokerEpoch: BrokerEpoch,
): Promise<void> {
  await writeFileDurably(
    disk,
    `${directory}/${CLEAN_SHUTDOWN_FILE}`,
    `{"version":${VERSION},"brokerEpoch":${brokerEpoch}}`,
  );
}
