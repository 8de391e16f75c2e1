import type {
  MirrorReport,
  MirrorResponse,
  PartitionReport,
  TopicReport,
} from '../../messages/mirror/mirror_calls.ts';
import { counted, listed } from '../../model/counted.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { MirrorCall } from '../../peers/calls/mirror_calls.ts';
import { MIRROR_CALLS } from '../../peers/calls/mirror_calls.ts';
import type { ClusterClient } from '../cluster_client.ts';
import { callCluster } from './private_call.ts';

/** The error of a broker that can't read from the source. A client would take the real one for its own connection's. */
export const SOURCE_UNREACHABLE = Errors.REPLICA_NOT_AVAILABLE;

export async function callMirrors(
  client: ClusterClient,
  call: MirrorCall,
): Promise<MirrorResponse | Failure> {
  const lane = client.openLane();
  const answer = await callCluster(client, call, { family: MIRROR_CALLS, target: 'any', lane });
  client.closeLane(lane);
  return answer;
}

/** Null while it is unknown. */
interface Lag {
  /** The offsets that the source has and this cluster lacks. */
  readonly lagRecords: number | null;
  /** The time since this cluster last had all that the source had. */
  readonly lagSeconds: number | null;
}

interface MirroredTopicStatus extends Lag {
  readonly name: string;
  /** `connecting`, `mirroring`, `interrupted`, `stopped`, `paused`, `reversing`, `switching`, `promoted` or `failed-over`. */
  readonly state: string;
  readonly partitionCount: number;
  readonly problem: string | null;
  /** The offsets that the source deleted during the first copy, before they were fetched. */
  readonly skippedCount: number;
  /** Some groups that had not read them. */
  readonly unreadBy: readonly string[];
}

export interface MirrorStatus extends Lag {
  readonly name: string;
  /** `running`, `interrupted`, `paused` or `switched`. */
  readonly state: string;
  readonly source: string;
  readonly sourceClusterId: string;
  readonly topicPattern: string;
  readonly excludePattern: string | null;
  readonly groupPattern: string;
  readonly copiesAcls: boolean;
  readonly throttleBytesPerSecond: number | null;
  readonly isAtQuota: boolean;
  readonly offsetsAgeSeconds: number | null;
  readonly problems: readonly string[];
  readonly topics: readonly MirroredTopicStatus[];
}

/** Describes one mirror, or all. */
export async function describeMirrors(client: ClusterClient, name = ''): Promise<MirrorStatus[] | Failure> {
  const answer = await callMirrors(client, { operation: 'status', mirror: name });
  return failed(answer) ? answer : answer.mirrors.map(statusOf);
}

/** A source that does not answer may have any number of new records. */
export function lagOf({ highWatermark, isConnected, lagMs, sourceOffset }: PartitionReport): Lag {
  const isKnown = isConnected && highWatermark >= 0n;
  return {
    lagRecords: isKnown ? Math.max(0, Number(sourceOffset - highWatermark)) : null,
    lagSeconds: Number(lagMs) / 1000,
  };
}

const UNKNOWN_LAG: Lag = { lagRecords: null, lagSeconds: null };

function totalLag(parts: readonly Lag[]): Lag {
  const total = (field: keyof Lag, add: (sum: number, value: number) => number) =>
    parts.length === 0 || parts.some(each => each[field] === null)
      ? null
      : parts.reduce((sum, each) => add(sum, each[field]!), 0);
  return {
    lagRecords: total('lagRecords', (sum, value) => sum + value),
    lagSeconds: total('lagSeconds', Math.max),
  };
}

function statusOf(report: MirrorReport): MirrorStatus {
  const {
    copiesAcls,
    groupPattern,
    name,
    offsetsAgeMs,
    problems,
    servers,
    sourceClusterId,
    state,
    throttle,
    topicPattern,
  } = report;
  const topics = report.topics.map(topic => topicStatusOf(topic, state === 'paused'));
  const copied = topics.filter((_, index) =>
    ['mirroring', 'reversing'].includes(report.topics[index]!.state),
  );
  const isInterrupted =
    report.isSourceDown || (copied.length > 0 && copied.every(each => each.state === 'interrupted'));
  return {
    name,
    state: state === 'running' && isInterrupted ? 'interrupted' : state,
    source: servers,
    sourceClusterId,
    topicPattern,
    excludePattern: report.excludePattern || null,
    groupPattern,
    copiesAcls,
    throttleBytesPerSecond: throttle > 0n ? Number(throttle) : null,
    isAtQuota: report.isAtQuota,
    ...totalLag(copied),
    offsetsAgeSeconds: offsetsAgeMs < 0n ? null : Number(offsetsAgeMs) / 1000,
    problems,
    topics,
  };
}

function topicStatusOf(
  { name, partitionCount, partitions, skippedCount, state, unreadBy }: TopicReport,
  isPaused: boolean,
): MirroredTopicStatus {
  const lag =
    state === 'mirroring' && partitions.length === partitionCount
      ? totalLag(partitions.map(lagOf))
      : UNKNOWN_LAG;
  const status = (shown: string, problem: string | null = null) => ({
    name,
    state: shown,
    partitionCount,
    ...lag,
    problem,
    skippedCount: Number(skippedCount),
    unreadBy,
  });
  if (state !== 'mirroring') return status(state);
  const stopped = partitions.find(({ stopReason }) => stopReason !== '');
  if (stopped !== undefined)
    return status(
      'stopped',
      `Partition ${stopped.index}, at offset ${stopped.endOffset}: ${stopped.problem}`,
    );
  if (isPaused) return status('paused');
  const broken = partitions.find(({ problem }) => problem !== '');
  if (broken !== undefined) return status('interrupted', `Partition ${broken.index}: ${broken.problem}`);
  return status(lag.lagRecords === null ? 'connecting' : state);
}

export function skippedText({
  name,
  skippedCount,
  unreadBy,
}: Pick<MirroredTopicStatus, 'name' | 'skippedCount' | 'unreadBy'>): string {
  const groups =
    unreadBy.length === 0
      ? 'No group was seen to need them'
      : `Not read by ${listed(unreadBy, unreadBy.length)}`;
  return `The first copy of ${name} passed over ${counted(skippedCount, 'offset')} that the source had deleted meanwhile. ${groups}.`;
}
