import type { TopicReport } from '../../messages/mirror/mirror_calls.ts';
import type { MirrorProgress } from '../../messages/mirror/mirror_entries.ts';
import type { MirroredTopic } from '../../metadata/image/mirror_image.ts';
import { levelMsOf, MAX_UNREAD_GROUPS, progressOf } from '../../metadata/mirror_progress.ts';
import { mapLimited } from '../../model/tasks/in_chunks.ts';
import { basedOn } from '../mirror_parts.ts';
import type { SourceGroup } from './sync_offsets.ts';
import type { SyncRound } from './sync_topics.ts';

/** A topic that is further behind gets a time of its own, so that it does not make the others look late. */
const LEVEL_WITHIN_MS = 5_000n;
const MAX_LISTED_TOPICS = 100;

interface TopicLevel {
  readonly topicId: string;
  readonly levelMs: bigint;
  readonly isCatchingUp: boolean;
}

function withEntries({ parts }: SyncRound, topics: readonly TopicReport[]): [TopicReport, MirroredTopic][] {
  return topics.flatMap(topic => {
    const entry = parts.image().configs.mirrors.topics.get(topic.name);
    return entry?.topicId === topic.topicId && topic.state === 'mirroring' ? [[topic, entry]] : [];
  });
}

/** Lists the topics that are furthest behind, and gives the others the time of the oldest among them. */
export function summarize(
  levels: readonly TopicLevel[],
  nowMs: bigint,
): Pick<MirrorProgress, 'levelMs' | 'topics'> {
  const listed = new Set(
    levels
      .filter(({ isCatchingUp, levelMs }) => isCatchingUp || levelMs < nowMs - LEVEL_WITHIN_MS)
      .sort(
        (one, other) =>
          Number(one.isCatchingUp) - Number(other.isCatchingUp) || Number(one.levelMs - other.levelMs),
      )
      .slice(0, MAX_LISTED_TOPICS),
  );
  return {
    levelMs: levels
      .filter(each => !listed.has(each) && !each.isCatchingUp)
      .reduce((oldest, { levelMs }) => (levelMs < oldest ? levelMs : oldest), nowMs),
    topics: Array.from(listed, ({ levelMs, topicId }) => ({ topicId, levelMs })),
  };
}

/** Stores when the topics were last level. @param askedMs the wall-clock time before the leaders were asked */
export async function storeLevels(
  round: SyncRound,
  topics: readonly TopicReport[],
  askedMs: number,
): Promise<void> {
  const { mirror, parts } = round;
  const stored = progressOf(parts.image(), mirror.name);
  const nowMs = BigInt(Math.floor(askedMs));
  const levels = withEntries(round, topics).map(
    ([{ partitionCount, partitions, topicId }, entry]): TopicLevel => {
      const lagMs = partitions.reduce((most, each) => (each.lagMs > most ? each.lagMs : most), 0n);
      const levelMs = partitions.length === partitionCount ? nowMs - lagMs : levelMsOf(entry, stored);
      return { topicId, levelMs, isCatchingUp: entry.catchUp !== '' };
    },
  );
  const progress = [{ name: mirror.name, id: mirror.id, ...summarize(levels, nowMs) }];
  await parts.askController({ operation: 'progress', ...basedOn(mirror), progress });
}

/** Stores the ends of first copies, recopies and reversals, and the groups that had not read what was skipped. */
export async function storeCatchUps(
  round: SyncRound,
  topics: readonly TopicReport[],
  groups: readonly SourceGroup[],
): Promise<void> {
  const { mirror, parts } = round;
  await mapLimited(
    withEntries(round, topics),
    async ([{ name, partitionCount, partitions, topicId }, entry]) => {
      const hasCaughtUp =
        entry.catchUp !== '' &&
        partitions.length === partitionCount &&
        partitions.every(each => each.hasCaughtUp);
      const endedRecopies = entry.recopies.filter(({ index, leaderEpoch }) =>
        partitions.some(each => each.index === index && each.leaderEpoch >= leaderEpoch && each.hasCaughtUp),
      );
      const isUnread = ({ groupId, offsets }: SourceGroup) =>
        entry.skips.some(
          ({ endOffset, index }) => (offsets.get(`${name}-${index}`)?.offset ?? endOffset) < endOffset,
        ) && !entry.unreadBy.includes(groupId);
      const unreadBy = groups
        .filter(isUnread)
        .slice(0, MAX_UNREAD_GROUPS - entry.unreadBy.length)
        .map(({ groupId }) => groupId);
      if (hasCaughtUp || endedRecopies.length + unreadBy.length > 0)
        await parts.askController({
          operation: 'note',
          ...basedOn(mirror),
          topic: name,
          topicId,
          hasCaughtUp,
          endedRecopies,
          unreadBy,
        });
    },
  );
}
