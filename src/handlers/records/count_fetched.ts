import { failed } from '../../model/failure.ts';
import type { FetchTarget } from '../../replica/fetch_operation.ts';
import type { FetchedPartition } from '../../replica/fetched_partition.ts';
import type { TopicStatistics } from '../../replica/topic_statistics.ts';
import { isOnlyMisdirected } from './count_produced.ts';

interface CountFetchedOptions {
  readonly isFollower: boolean;
  readonly statistics: TopicStatistics;
}

/** Counts a fetch in the statistics of its topics. `fetched` is in the order of `targets`. */
export function countFetched(
  targets: readonly FetchTarget[],
  fetched: readonly FetchedPartition[],
  { isFollower, statistics }: CountFetchedOptions,
): void {
  fetched.forEach(({ failure, sizeBytes }, index) => {
    const { partition } = targets[index]!;
    if (failed(partition)) {
      statistics.all.totalFetchRequests++;
      if (!isOnlyMisdirected(partition)) statistics.all.failedFetchRequests++;
      return;
    }
    const { topic } = partition;
    statistics.add(topic, 'totalFetchRequests', 1);
    if (failure !== undefined && !isOnlyMisdirected(failure)) {
      statistics.add(topic, 'failedFetchRequests', 1);
    }
    if (!isFollower) partition.servedBytes += sizeBytes;
    if (sizeBytes > 0) statistics.add(topic, isFollower ? 'replicationBytesOut' : 'bytesOut', sizeBytes);
  });
}
