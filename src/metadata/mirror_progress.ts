import type { MirrorProgress } from '../messages/mirror/mirror_entries.ts';
import { findIncapableNode } from './capabilities.ts';
import type { MetadataImage } from './image/metadata_image.ts';
import type { MirroredTopic } from './image/mirror_image.ts';

/* The stored progress of mirrors. A new leader knows nothing else about the time for which its copy has been behind. */

export const FIRST_COPY = 'first copy';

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

type Skips = MirroredTopic['skips'];

/** Each leader counts for itself, so a report can be added repeatedly. */
export function joinedSkips(earlier: Skips, later: Skips): Skips {
  const joined = new Map<string, Skips[number]>();
  for (const skip of [...earlier, ...later]) {
    const key = `${skip.index} ${skip.leaderEpoch}`;
    if (skip.count > (joined.get(key)?.count ?? 0n)) joined.set(key, skip);
  }
  return [...joined.values()];
}

export const countSkipped = (skips: Skips): bigint => skips.reduce((sum, { count }) => sum + count, 0n);
