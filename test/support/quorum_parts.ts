import assert from 'node:assert/strict';
import { OpenFiles } from '../../src/log/files/open_files.ts';
import { IndexCache } from '../../src/log/indexes/index_cache.ts';
import type { LogServices } from '../../src/log/log_types.ts';
import { TailCache } from '../../src/log/segments/tail_cache.ts';
import { failed } from '../../src/model/failure.ts';
import { asOffset } from '../../src/model/ids.ts';
import type {
  CommittedBatch,
  LeaderAndEpoch,
  QuorumListener,
  SnapshotId,
} from '../../src/raft/metadata_quorum.ts';
import type { MetadataLog } from '../../src/raft/replication/metadata_log.ts';
import { PartitionMetadataLog } from '../../src/raft/replication/partition_metadata_log.ts';

/* The log and the state of a quorum node that runs without a broker or controller. */

export const DATA_DIRECTORY = '/data';

export async function openMetadataLog(
  ports: Pick<LogServices, 'clock' | 'disk' | 'logger' | 'random'>,
  segmentBytes: number,
): Promise<MetadataLog> {
  const log = await PartitionMetadataLog.open(
    { ...ports, files: new OpenFiles(ports.disk), indexCache: new IndexCache(), tailCache: new TailCache() },
    {
      directory: DATA_DIRECTORY,
      settings: { segmentBytes, segmentMs: 604_800_000 },
      owner: { diskFailed: assert.ifError },
    },
  );
  assert(!failed(log), String(log));
  return log;
}

/** A state that is the list of all values which it has received. */
export class QuorumRecorder implements QuorumListener {
  values: string[] = [];
  leader: LeaderAndEpoch | undefined;
  readonly snapshots: SnapshotId[] = [];
  /** The offset after the last record that it received. */
  end = asOffset(0n);

  committed(batches: readonly CommittedBatch[]): void {
    for (const batch of batches) {
      assert.equal(batch.baseOffset, this.end, 'there are no gaps');
      this.end = asOffset(batch.lastOffset + 1n);
      for (const value of batch.values) this.values.push(value.toString());
    }
  }

  loadSnapshot(id: SnapshotId, values: readonly Buffer[]): void {
    assert(id.endOffset > this.end, 'a snapshot is never older than the state');
    this.end = id.endOffset;
    this.snapshots.push(id);
    this.values = values.map(String);
  }

  leaderChanged(leader: LeaderAndEpoch): void {
    this.leader = leader;
  }
}
