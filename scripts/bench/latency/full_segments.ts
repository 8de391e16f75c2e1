/*
 * Fills the partitions of a stopped node without writing 200 GiB. Each gets a closed segment of 1 GiB, which is a hard
 * link to one file, and an active segment of tiny batches whose indexes are as large as those of a full one.
 */
import fs from 'node:fs';
import path from 'node:path';
import { asLeaderEpoch, asOffset } from '../../../src/model/ids.ts';
import { buildBatch } from '../../../src/records/build_batch.ts';

export const FULL_TOPIC = 'full';
export const FULL_PARTITIONS = 100;
/** The batches of a segment. Each has one record, and an entry in both indexes. */
export const BATCHES = 65_536;
const FULL_RECORD_BYTES = 16_300;

const nameOf = (offset: number, suffix: string): string => `${String(offset).padStart(20, '0')}.${suffix}`;

/** @param firstMs the timestamp of offset 0. Each later record is a millisecond younger */
export function fillPartitions(dataFolder: string, firstMs: number): void {
  const folderOf = (partition: number) => path.join(dataFolder, `${FULL_TOPIC}-${partition}`);
  const names = [
    ...writeSegment(folderOf(0), { baseOffset: 0, recordBytes: FULL_RECORD_BYTES, firstMs }),
    ...writeSegment(folderOf(0), { baseOffset: BATCHES, recordBytes: 1, firstMs }),
  ];
  for (let partition = 0; partition < FULL_PARTITIONS; partition++) {
    const file = (name: string) => path.join(folderOf(partition), name);
    // A clean stop leaves a snapshot of the producers at the end of the log.
    const snapshot = fs.readdirSync(folderOf(partition)).find(name => name.endsWith('.snapshot'));
    if (snapshot !== undefined) fs.renameSync(file(snapshot), file(nameOf(2 * BATCHES, 'snapshot')));
    for (const name of partition === 0 ? [] : names) {
      fs.rmSync(file(name), { force: true });
      const copy = name === nameOf(0, 'log') ? fs.linkSync : fs.copyFileSync;
      copy(path.join(folderOf(0), name), file(name));
    }
  }
  for (const name of ['recovery-point-offset-checkpoint', 'replication-offset-checkpoint']) {
    const file = path.join(dataFolder, name);
    const entries = new RegExp(`^(${FULL_TOPIC} \\d+) \\d+$`, 'gm');
    fs.writeFileSync(file, fs.readFileSync(file, 'utf8').replace(entries, `$1 ${2 * BATCHES}`));
  }
}

/** @returns the names of the files */
function writeSegment(
  folder: string,
  { baseOffset, recordBytes, firstMs }: { baseOffset: number; recordBytes: number; firstMs: number },
): string[] {
  const file = (suffix: string) => path.join(folder, nameOf(baseOffset, suffix));
  const value = Buffer.alloc(recordBytes, 'x');
  const offsets = Buffer.alloc(8 * BATCHES);
  const times = Buffer.alloc(12 * BATCHES);
  const log = fs.openSync(file('log'), 'w');
  for (let index = 0; index < BATCHES; index++) {
    const timestamp = BigInt(firstMs + baseOffset + index);
    const { buffer } = buildBatch([{ timestamp, key: null, value }], {
      baseOffset: asOffset(BigInt(baseOffset + index)),
      leaderEpoch: asLeaderEpoch(0),
    });
    fs.appendFileSync(log, buffer);
    offsets.writeInt32BE(index, 8 * index);
    offsets.writeInt32BE(index * buffer.length, 8 * index + 4);
    times.writeBigInt64BE(timestamp, 12 * index);
    times.writeInt32BE(index, 12 * index + 8);
  }
  fs.closeSync(log);
  // The first batch of a segment has no entries.
  fs.writeFileSync(file('index'), offsets.subarray(8));
  fs.writeFileSync(file('timeindex'), times.subarray(12));
  return ['log', 'index', 'timeindex'].map(suffix => nameOf(baseOffset, suffix));
}
