import { type Failure, failed } from '../../model/failure.ts';
import type { TopicStatistics } from '../../replica/topic_statistics.ts';
import type { ShareFetched, ShareFetchTarget } from '../../share/share_fetch.ts';
import { isOnlyMisdirected } from '../records/count_produced.ts';
import type { Acknowledged } from './share_requests.ts';

/** Counts a fetch of a share group in the statistics of its topics. `fetched` is in the order of `targets`. */
export function countShareFetched(
  targets: readonly ShareFetchTarget[],
  fetched: readonly ShareFetched[],
  statistics: TopicStatistics,
): void {
  fetched.forEach(({ failure, records }, at) => {
    const { share } = targets[at]!;
    const isFailed = isFailure(failure);
    if (failed(share)) {
      statistics.all.totalShareFetchRequests++;
      if (isFailed) statistics.all.failedShareFetchRequests++;
      return;
    }
    const { topic } = share.partition;
    statistics.add(topic, 'totalShareFetchRequests', 1);
    if (isFailed) statistics.add(topic, 'failedShareFetchRequests', 1);
    for (const { length } of records) {
      statistics.add(topic, 'bytesOut', length);
      share.partition.servedBytes += length;
    }
  });
}

/** Counts acknowledgements in the statistics of all topics. */
export function countAcknowledged(acknowledged: Acknowledged, { all }: TopicStatistics): void {
  for (const { failure } of acknowledged.values()) {
    all.totalShareAcknowledgementRequests++;
    if (isFailure(failure)) all.failedShareAcknowledgementRequests++;
  }
}

function isFailure(failure: Failure | undefined): boolean {
  return failure !== undefined && !isOnlyMisdirected(failure);
}
