import type { MirrorProgress } from '../messages/mirror/mirror_entries.ts';
import { findIncapableNode } from './capabilities.ts';
import type { MetadataImage } from './image/metadata_image.ts';
import type { MirroredTopic } from './image/mirror_image.ts';

/* The stored progress of mirrors. A new leader knows nothing else about the time for which its copy has been behind. */

export const FIRST_COPY = 'first copy';
/** The groups that are named for the skipped records of a topic. */
export const MAX_UNREAD_GROUPS = 10;

/** The reason why the cluster can't store the progress, exclusions and large settings of mirrors; undefined if it can. */
export const whyNoProgress = ({ cluster }: MetadataImage): string | undefined =>
  findIncapableNode(cluster, 'mirror.progress', { voterIds: [] });

export function progressOf(
  { configs: { mirrors } }: MetadataImage,
  name: string,
): MirrorProgress | undefined {
  const progress = mirrors.progress.get(name);
  return progress?.id === mirrors.definitions.get(name)?.id ? progress : undefined;
}

/** The last time at which all partitions of a topic are known to have had all that the source had. */
export function levelMsOf(
  { catchUp, sinceMs, topicId }: MirroredTopic,
  progress: MirrorProgress | undefined,
): bigint {
  const own = progress?.topics.find(each => each.topicId === topicId);
  const levelMs = (own ?? (catchUp === '' ? progress : undefined))?.levelMs ?? sinceMs;
  return levelMs > sinceMs ? levelMs : sinceMs;
}

/** The skips of further partitions are stored as one total, which a repeated call raises again. */
const MAX_SKIPS = 500;

type Skips = MirroredTopic['skips'];

/** Adds ranges to what their partitions have skipped. Offsets that were added before don't count again. */
export function joinedSkips(earlier: Skips, ranges: Skips): Skips {
  const joined = new Map(earlier.map(skip => [skip.index, skip]));
  for (const { count, endOffset, index } of ranges) {
    const known = joined.get(index) ?? { count: 0n, endOffset: 0n };
    const newCount = endOffset - known.endOffset < count ? endOffset - known.endOffset : count;
    if (newCount <= 0n) continue;
    if (joined.has(index) || joined.size < MAX_SKIPS)
      joined.set(index, { index, count: known.count + newCount, endOffset });
    else joined.set(-1, { index: -1, count: (joined.get(-1)?.count ?? 0n) + count, endOffset: 0n });
  }
  return [...joined.values()];
}

export const countSkipped = (skips: Skips): bigint => skips.reduce((sum, { count }) => sum + count, 0n);
