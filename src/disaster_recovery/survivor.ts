import { createHash } from 'node:crypto';
import type { InternalTopic } from '../coordinator/coordinator_kinds.ts';
import type { LogSummary } from '../log/log_comparison.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import type { NodeId, PartitionIndex, Uuid } from '../model/ids.ts';
import { VERSION } from '../model/version.ts';
import type { OffsetAndEpoch } from '../raft/offset_and_epoch.ts';
import type { ReplicaKey } from '../raft/replica_key.ts';
import type { NamedEndpoint } from '../raft/voters/voter_set.ts';

/** The facts about one stopped node from which a disaster recovery is planned. Plain data, which travels in files. */
export interface Survivor {
  readonly nodeId: NodeId;
  /** Random, so that two disaster recoveries from copies of one disk get different cluster ids. */
  readonly nonce: Uuid;
  readonly clusterId: string | undefined;
  /** Set if the cluster id was configured, so that another cluster may have it too. */
  readonly foundingId?: string | undefined;
  readonly isBroker: boolean;
  /** The listeners of the controller; empty without that role. */
  readonly endpoints: readonly NamedEndpoint[];
  /** The first one has the metadata. */
  readonly directories: readonly SurvivingDirectory[];
  readonly metadata: MetadataCopy | undefined;
  readonly logs: readonly SurvivingLog[];
  readonly trashed: readonly TrashedLog[];
  readonly defaults: SurvivorDefaults;
}

export interface SurvivingDirectory {
  readonly path: string;
  /** A new one if the directory has none. */
  readonly id: Uuid;
  /** Whether it is one of `log.dirs`. */
  readonly isForLogs: boolean;
  /** The metadata offset at which records last became durable here. */
  readonly lastChange: bigint;
  readonly wasCleanShutdown: boolean;
}

export interface MetadataCopy {
  readonly end: OffsetAndEpoch;
  /** The time of the last record, in wall-clock milliseconds. */
  readonly writtenMs: number;
  readonly voters: readonly { readonly key: ReplicaKey; readonly endpoints: readonly NamedEndpoint[] }[];
  /** The records of the image at {@link end}, in base64. */
  readonly records: readonly string[];
  /** The reason why the records after {@link end} can't be read; undefined if there were none. */
  readonly damage: string | undefined;
}

export interface SurvivingLog {
  readonly topic: string;
  readonly index: PartitionIndex;
  readonly topicId: Uuid | undefined;
  readonly directoryId: Uuid;
  /** The end offset, and the leader epoch of the last batch. */
  readonly end: OffsetAndEpoch;
  /** The stored high watermark and leader epochs. The reports of earlier releases lack them. */
  readonly committed?: Pick<LogSummary, 'highWatermark' | 'epochs'>;
  /** The highest leader epoch, also one without records. */
  readonly highestEpoch: number;
  readonly highestProducerId: bigint;
  readonly modifiedMs: number;
  /** Whether the files show that the log has lost records. */
  readonly isIncomplete: boolean;
  /** Whether records may have been acknowledged before their fsync, whatever the setting is now. */
  readonly wasCaching: boolean;
  /** Whether the log's older records are only in tiered storage. */
  readonly isTiered: boolean;
}

/** The log of a deleted topic in the trash. */
export interface TrashedLog extends Pick<SurvivingLog, 'topic' | 'index'> {
  readonly topicId: string;
  readonly path: string;
}

/** The settings of a node that a plan depends on. */
interface SurvivorDefaults {
  readonly minInsyncReplicas: number;
  readonly writeCaching: boolean;
  /** `default.replication.factor`, if it is set. */
  readonly replicas: number | undefined;
  /** The number of controllers in the settings. */
  readonly voterCount: number;
  /** Whether everyone may use resources without ACLs; undefined without an authorizer. */
  readonly allowsUncovered: boolean | undefined;
  readonly internalTopics: readonly (InternalTopic & { readonly name: string })[];
}

/** The input of a plan. All survivors that get the same one become one cluster. */
export interface DisasterRecoveryInput {
  readonly survivors: readonly Survivor[];
  /** Whether partitions without a surviving replica start empty, instead of staying offline. */
  readonly emptiesLost: boolean;
  /** Set in the stored input of nodes that join a recovered cluster. */
  readonly isJoin?: boolean;
}

export const refusal = (text: string): Failure => new Failure(Errors.INVALID_REQUEST, text);

const HEADER = /^odradek-recovery (\S+) ([0-9a-f]{64})\s+(?=\{)/;
const checksumOf = (text: string): string => createHash('sha256').update(text).digest('hex');

/** The text of a file: a line with the release and a checksum, and a line of JSON. */
export function encodeInput(input: DisasterRecoveryInput): string {
  const json = JSON.stringify(input, (_, value) =>
    typeof value === 'bigint' ? { int64: `${value}` } : value,
  );
  return `odradek-recovery ${VERSION} ${checksumOf(json)}\n${json}\n`;
}

export function decodeInput(text: string, path: string): DisasterRecoveryInput | Failure {
  const [header, version, checksum] = HEADER.exec(text) ?? [];
  if (header === undefined)
    return refusal(`${path} was not written by "odradek cluster recover --save FILE"`);
  if (version !== VERSION) {
    return refusal(
      `${path} was written by Odradek ${version}, and this is ${VERSION}: use one release for the whole recovery`,
    );
  }
  const json = text.slice(header.length).trimEnd();
  if (checksumOf(json) !== checksum) return refusal(`${path} is incomplete or was changed: copy it again`);
  return JSON.parse(json, (_, value) => (typeof value?.int64 === 'string' ? BigInt(value.int64) : value));
}
