import type { MetadataImage } from '../../../metadata/image/metadata_image.ts';
import { importOf } from '../../../metadata/topic_import.ts';
import { mirrorOf } from '../../../settings/import_status.ts';
import type { ClusterOffsets } from '../../cluster_offsets.ts';

export interface UnfinishedRestore {
  /** The topics that are read-only. Not empty. */
  readonly topics: readonly string[];
  /** The time for which none of them has got records. */
  readonly idleMs: number;
}

/**
 * Tells an interrupted restore from a running one, at the active controller. A restore copies a few partitions at a
 * time, so a single topic or broker may be idle for hours: only all topics together show its progress.
 */
export class RestoreProgress {
  unfinished: UnfinishedRestore | undefined;
  #offsetSum = 0n;
  #changedMs = 0;

  /** To be called after each poll of the offsets. */
  update({ configs, topics: all }: MetadataImage, offsets: ClusterOffsets, monotonicMs: number): void {
    const topics: string[] = [];
    let offsetSum = 0n;
    for (const { name, partitions } of all.all()) {
      const status = importOf(configs, name);
      // The brokers finish a seal without the command.
      if (status?.state !== 'importing' || mirrorOf(status) !== undefined) continue;
      topics.push(name);
      for (const index of partitions.keys()) offsetSum += offsets.lastKnown(name, index)?.end ?? 0n;
    }
    if (offsetSum !== this.#offsetSum || topics.length !== this.unfinished?.topics.length)
      this.#changedMs = monotonicMs;
    this.#offsetSum = offsetSum;
    this.unfinished = topics.length === 0 ? undefined : { topics, idleMs: monotonicMs - this.#changedMs };
  }

  clear(): void {
    this.unfinished = undefined;
  }
}
