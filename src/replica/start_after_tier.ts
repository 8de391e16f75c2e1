import {
  EARLIEST_LOCAL_TIMESTAMP,
  EARLIEST_PENDING_UPLOAD_TIMESTAMP,
  EARLIEST_TIMESTAMP,
} from '../messages/02_list_offsets.ts';
import { OffsetForLeaderEpoch } from '../messages/23_offset_for_leader_epoch.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { maxOffset, type NodeId, type Offset } from '../model/ids.ts';
import type { Endpoint, PeerSender } from '../peers/peer_sender.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';
import type { FollowedPartition } from './followed_partition.ts';

interface Leader {
  readonly nodeId: NodeId;
  readonly peers: Pick<PeerSender, 'send'>;
  readonly endpoint: () => Endpoint | undefined;
  readonly settings: () => BrokerSettings;
  readonly offsetAt: (timestamp: bigint) => Promise<Offset | Failure>;
}

/**
 * Handles OFFSET_MOVED_TO_TIERED_STORAGE. The follower drops its log, takes the leader epochs and the producer state from
 * the remote segment at the leader's local log start, and continues after that segment.
 */
export async function startAfterTier(
  followed: FollowedPartition,
  leader: Leader,
): Promise<Failure | undefined> {
  const { log } = followed;
  const { remote } = log.tiering;
  if (remote === undefined) return cannot('tiered storage is off at this broker');
  const isEmpty = log.localLogStartOffset === log.endOffset;
  const skipsCopies = isEmpty && leader.settings().followerFetchLastTieredOffsetEnable;
  const timestamps = [
    EARLIEST_TIMESTAMP,
    EARLIEST_LOCAL_TIMESTAMP,
    ...(skipsCopies ? [EARLIEST_PENDING_UPLOAD_TIMESTAMP] : []),
  ];
  const offsets = await Promise.all(timestamps.map(leader.offsetAt));
  if (offsets.some(failed)) return offsets.find(failed);
  const logStartOffset = offsets[0] as Offset;
  const wanted = (offsets as Offset[]).reduce(maxOffset);
  if (wanted <= log.endOffset || wanted === logStartOffset) return cannot('its log has changed');
  const starts = await remote.startsFrom(wanted);
  if (failed(starts)) return starts;
  for (const start of starts) {
    // The segment may be of a history that an unclean election has ended.
    const end = await endOfEpoch(followed, leader, start.leaderEpoch);
    if (failed(end)) return end;
    if (end < start.offset) continue;
    const state = await start.load();
    return failed(state) ? state : followed.startAfterTier(state, logStartOffset);
  }
  return cannot(`no remote segment of its log reaches offset ${wanted}`);
}

/** @returns -1 if the leader's log does not have the epoch */
async function endOfEpoch(
  { partition }: FollowedPartition,
  leader: Leader,
  leaderEpoch: number,
): Promise<bigint | Failure> {
  const place = leader.endpoint();
  if (place === undefined) return cannot('its address is unknown');
  const partitions = [{ partition: partition.index, currentLeaderEpoch: partition.leaderEpoch, leaderEpoch }];
  const response = await leader.peers.send(
    place,
    OffsetForLeaderEpoch,
    { replicaId: leader.nodeId, topics: [{ topic: partition.topic, partitions }] },
    { timeoutMs: leader.settings().replicaSocketTimeoutMs },
  );
  if (failed(response)) return response;
  const answer = response.topics[0]?.partitions[0];
  if (answer?.errorCode !== Errors.NONE) return cannot('it did not return the end of a leader epoch');
  return answer.leaderEpoch === leaderEpoch ? answer.endOffset : -1n;
}

function cannot(why: string): Failure {
  return new Failure(
    Errors.OFFSET_MOVED_TO_TIERED_STORAGE,
    `The leader has moved records to tiered storage, but ${why}`,
  );
}
