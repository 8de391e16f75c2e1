import assert from 'node:assert/strict';
import { crc32c } from '../../src/records/crc32c.ts';
import { ACTION_TRIALS } from '../../src/simulation/files/actions.ts';
import { inflict } from '../../src/simulation/files/file_faults.ts';
import type { FileSweep, Outcome } from '../../src/simulation/files/file_sweep.ts';
import type { SampleCluster } from '../../src/simulation/files/sample_cluster.ts';
import { type ActionTrial, type FileTrial, nameOf } from '../../src/simulation/files/trial.ts';
import { segmentFilesOf } from '../../src/simulation/simulated_log_files.ts';
import { batchesIn } from '../../src/simulation/stored_batches.ts';
import type { WorldNode } from '../../src/simulation/world/world_node.ts';

/* Faults that no product could hide, to show that the verdicts of the file sweep can fail. */

const FOLDER = '/data/plain1-0';
const CRC_AT = 17;
const CHECKED_FROM = 21;

export function assertPassed({ transcript, violation }: Outcome): void {
  if (violation !== undefined) assert.fail(`${transcript().slice(-40).join('\n')}\n${violation}`);
}

export async function fileTrials(sweep: FileSweep, words: readonly string[]): Promise<FileTrial[]> {
  return (await sweep.list(words)).filter(trial => 'target' in trial);
}

export const actionNamed = (name: string): ActionTrial =>
  ACTION_TRIALS.find(trial => nameOf(trial) === name)!;

export function silenceAlerts({ world }: SampleCluster): void {
  const rules = ['damaged.records', 'damaged.files', 'offline.partitions', 'unclean.leader.election'];
  for (const { id } of world.nodes)
    world.setProperties(
      id,
      rules.map(rule => `alert.${rule}.severity=off`),
    );
}

/** Removes the files outside of the logs' folders that show where the logs have ended. */
export function forgetEnds({ disk }: WorldNode): void {
  const paths = [
    '.inventory',
    '.inventory-generation',
    'recovery-point-offset-checkpoint',
    'replication-offset-checkpoint',
  ].map(name => `/data/${name}`);
  inflict(
    disk,
    paths.map(path => ({ path, text: 'removed', apply: mount => mount.remove(path) })),
  );
}

/** Removes the last two segments of `payments1`, and the files that show that they existed. */
export function forgetPayments({ disk }: WorldNode): void {
  const folder = '/data/payments1-0';
  const stems = segmentFilesOf(disk, folder)
    .slice(-2)
    .map(({ baseOffset }) => String(baseOffset).padStart(20, '0'));
  const showsEnds = /^\.(inventory|journal|synced)|^(recovery-point|replication)-offset-checkpoint$/;
  const isGone = (name: string) => showsEnds.test(name) || stems.some(stem => name.startsWith(stem));
  inflict(
    disk,
    ['/data', folder].map(path => ({
      path,
      text: 'without its ends',
      apply: mount => {
        for (const name of mount.list(path).filter(isGone)) mount.remove(`${path}/${name}`);
      },
    })),
  );
}

/** Removes the second segment of `plain1`. */
export function removeSegment({ disk }: WorldNode): void {
  const path = `${FOLDER}/${String(segmentFilesOf(disk, FOLDER)[1]!.baseOffset).padStart(20, '0')}.log`;
  inflict(disk, [{ path, text: 'removed', apply: mount => mount.remove(path) }]);
}

/** Changes a value in the second segment of `plain1`, and corrects the checksum. The inventory knows that of the first batch. */
export function forgeValue({ disk }: WorldNode): void {
  const { file } = segmentFilesOf(disk, FOLDER)[1]!;
  const [first, second] = batchesIn(file.read(0, file.sizeBytes));
  const batch = file.read(first!.sizeBytes, second!.sizeBytes);
  batch.write('owe', batch.indexOf('pay'));
  batch.writeUInt32BE(crc32c(batch.subarray(CHECKED_FROM)), CRC_AT);
  disk.alter(file, each => each.write(first!.sizeBytes, batch));
}

/** Leaves the file with which a broker remembers lost records. */
export function claimLoss({ disk }: WorldNode): void {
  const path = `${FOLDER}/${'30'.padStart(20, '0')}-${'33'.padStart(20, '0')}.lost`;
  inflict(disk, [{ path, text: 'created', apply: mount => mount.open(path, 'create') }]);
}
