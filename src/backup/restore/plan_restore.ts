import { callImports } from '../../client/admin/imports.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import type { GroupOffset } from '../../client/group/group_offsets.ts';
import { counted, listed } from '../../model/counted.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { TOPIC_SETTINGS } from '../../settings/tables.ts';
import type { Properties } from '../../settings/values.ts';
import type { BackupStore } from '../format/backup_store.ts';
import type { PointChoice } from '../read/find_points.ts';
import { readGroupOffsets } from '../read/group_offsets.ts';
import { loadRestorePoint, type PointTopic, type RestorePoint } from '../read/restore_point.ts';
import { findMissingState, type MissingState, NOTHING_MISSING } from './cluster_state.ts';

/*
 * A restore keeps no state of its own. The import status of each topic that it creates names the restore point, and the
 * end of each log is its progress. So the plan of a second run is what the first has left.
 */

/** The number of topics that a message names. */
const MAX_NAMED = 5;
/** A restore point that is older than this part of a topic's retention gets a warning. */
const NOTABLE_AGE = 0.01;
/** Settings that name the brokers of the source. */
const LOCAL_SETTINGS = /\.replication\.throttled\.replicas$/;

export interface RestoreRequest extends PointChoice {
  /** New names by the names in the backup. Undefined for all topics, with settings, users, ACLs and quotas. */
  readonly topics?: ReadonlyMap<string, string> | undefined;
  /** Settings of the restored topics that replace those in the backup. */
  readonly configs?: Properties | undefined;
  readonly replicationFactor?: number | undefined;
  /** Whether topics that exist and groups that have members are left out. Otherwise they stop the restore. */
  readonly skipsExisting?: boolean | undefined;
  /** Whether the content of damaged and missing packs is left out. Otherwise they stop the restore. */
  readonly skipsDamaged?: boolean | undefined;
}

export interface PlannedTopic {
  readonly name: string;
  readonly source: PointTopic;
  readonly owner: string;
  /** `restored`: by an earlier run. `exists`: another topic has the name. */
  readonly state: 'new' | 'unfinished' | 'restored' | 'exists';
  /** The cluster lowers it to the number of its brokers. */
  readonly replicationFactor: number;
  readonly configs: Properties;
  readonly sizeBytes: number;
}

interface PlannedOffset extends GroupOffset {
  readonly group: string;
}

export interface RestorePlan {
  readonly point: RestorePoint;
  readonly topics: readonly PlannedTopic[];
  /** Offsets for the topics that are still to be copied, with their new names. */
  readonly offsets: readonly PlannedOffset[];
  readonly missing: MissingState;
  readonly skipsActiveGroups: boolean;
  readonly skipsDamaged: boolean;
  readonly warnings: readonly string[];
}

/** A topic that a restore has created. */
interface EarlierRestore {
  readonly owner: string;
  readonly sequence: number;
  readonly pointId: string;
  /** The topic's name in the backup; undefined in a restore of everything. */
  readonly source: string | undefined;
  readonly isCopied: boolean;
}

export const isToCopy = ({ state }: PlannedTopic): boolean => state === 'new' || state === 'unfinished';

/** Compares a backup with a cluster, and changes nothing. @returns TOPIC_ALREADY_EXISTS; RESOURCE_NOT_FOUND */
export async function planRestore(
  client: ClusterClient,
  store: BackupStore,
  request: RestoreRequest,
): Promise<RestorePlan | Failure> {
  const earlier = (await client.refreshAllTopics()) ?? (await findEarlierRestores(client));
  if (failed(earlier)) return earlier;
  const existing = new Set(
    [...client.metadata.topics.values()].filter(each => each.partitions.length > 0).map(({ name }) => name),
  );
  const point = await choosePoint(store, request, earlier);
  if (failed(point)) return point;
  const topics = planTopics(point, request, { earlier, existing });
  if (failed(topics)) return topics;
  const refused = request.skipsExisting === true ? undefined : checkNames(topics, earlier);
  if (refused !== undefined) return refused;
  const missing =
    request.topics === undefined ? await findMissingState(client, point.metadata) : NOTHING_MISSING;
  if (failed(missing)) return missing;
  const { skipsDamaged = false } = request;
  const damages: string[] = [];
  const offsets = await readGroupOffsets(store, point, skipsDamaged ? text => damages.push(text) : undefined);
  if (failed(offsets)) return offsets;
  const names = new Map(topics.filter(isToCopy).map(({ name, source }) => [source.name, name]));
  return {
    point,
    topics,
    offsets: offsets
      .filter(({ topic }) => names.has(topic))
      .map(each => ({ ...each, partition: asPartitionIndex(each.partition), topic: names.get(each.topic)! })),
    missing,
    // The groups of a topic that is restored beside itself keep running.
    skipsActiveGroups:
      request.skipsExisting === true || topics.every(({ name, source }) => name !== source.name),
    skipsDamaged,
    warnings: [...damages, ...warningsOn(client, point, topics), ...missing.warnings],
  };
}

export async function findEarlierRestores(
  client: ClusterClient,
): Promise<Map<string, EarlierRestore> | Failure> {
  const answer = await callImports(client, { operation: 'list' });
  if (failed(answer)) return answer;
  const found = new Map<string, EarlierRestore>();
  for (const { owner, state, topic } of answer.statuses) {
    const [kind, sequence, pointId = '', source] = owner.split(':');
    if (kind === 'restore')
      found.set(topic, {
        owner,
        sequence: Number(sequence),
        pointId,
        source,
        isCopied: state !== 'importing',
      });
  }
  return found;
}

/** An interrupted restore continues with its own restore point, even if the backup has newer ones by now. */
async function choosePoint(
  store: BackupStore,
  request: RestoreRequest,
  earlier: ReadonlyMap<string, EarlierRestore>,
): Promise<RestorePoint | Failure> {
  const { atMs, sequence, topics } = request;
  const unfinished = [...earlier].find(
    ([name, { isCopied, source }]) =>
      !isCopied && (topics === undefined ? source === undefined : topics.get(source ?? name) === name),
  )?.[1];
  if (unfinished !== undefined && (atMs ?? sequence) === undefined) {
    const point = await loadRestorePoint(store, { sequence: unfinished.sequence });
    if (failed(point) ? point.code !== Errors.RESOURCE_NOT_FOUND : point.header.id === unfinished.pointId)
      return point;
  }
  return await loadRestorePoint(store, request);
}

function planTopics(
  { header, topics }: RestorePoint,
  request: RestoreRequest,
  {
    earlier,
    existing,
  }: { readonly earlier: ReadonlyMap<string, EarlierRestore>; readonly existing: ReadonlySet<string> },
): PlannedTopic[] | Failure {
  const known = new Set(topics.map(({ name }) => name));
  const unknown = [...(request.topics?.keys() ?? [])].find(name => !known.has(name));
  if (unknown !== undefined) {
    return new Failure(
      Errors.RESOURCE_NOT_FOUND,
      `The restore point of ${new Date(header.timeMs).toISOString()} has no topic ${unknown}. If the topic was deleted, choose a time before that with --at.`,
    );
  }
  return topics
    .filter(({ name }) => request.topics?.has(name) ?? true)
    .map((source): PlannedTopic => {
      const name = request.topics?.get(source.name) ?? source.name;
      const status = earlier.get(name);
      const isSame = status?.pointId === header.id && (status.source ?? name) === source.name;
      const isTaken = status !== undefined || existing.has(name);
      const settings = source.settings.filter(each => !LOCAL_SETTINGS.test(each.name));
      return {
        name,
        source,
        owner: isSame
          ? status.owner
          : `restore:${header.sequence}:${header.id}${request.topics === undefined ? '' : `:${source.name}`}`,
        state: isSame ? (status.isCopied ? 'restored' : 'unfinished') : isTaken ? 'exists' : 'new',
        replicationFactor: request.replicationFactor ?? source.replicationFactor,
        configs: new Map([
          ...settings.map(each => [each.name, each.value] as const),
          ...(request.configs ?? []),
        ]),
        sizeBytes: source.partitions.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      };
    })
    .sort((one, other) => (one.name < other.name ? -1 : 1));
}

function checkNames(
  topics: readonly PlannedTopic[],
  earlier: ReadonlyMap<string, EarlierRestore>,
): Failure | undefined {
  const taken = topics.filter(({ state }) => state === 'exists');
  if (taken.length === 0) return undefined;
  const unfinished = taken.find(({ name }) => earlier.get(name)?.isCopied === false)?.name;
  return new Failure(
    Errors.TOPIC_ALREADY_EXISTS,
    unfinished === undefined
      ? `A restore overwrites nothing, and the cluster already has ${namesOf(taken)}. Use --topic NAME --as OTHER for another name, or --skip-existing to restore the rest.`
      : `Topic ${unfinished} belongs to another restore, which is unfinished. Continue that one with --point ${earlier.get(unfinished)!.sequence}, or delete the topic.`,
  );
}

const namesOf = (topics: readonly PlannedTopic[]) =>
  listed(
    topics.map(({ name }) => name),
    MAX_NAMED,
  );

function* warningsOn(
  client: ClusterClient,
  { header, metadata }: RestorePoint,
  topics: readonly PlannedTopic[],
): Iterable<string> {
  const copied = topics.filter(isToCopy);
  const skipped = topics.filter(({ state }) => state === 'exists');
  if (skipped.length > 0)
    yield `The cluster keeps its own ${namesOf(skipped)}. Transactions that also wrote there are restored only in part.`;
  const partial = copied.filter(({ source }) => source.isImporting);
  if (partial.length > 0)
    yield `At this restore point, a restore or a mirror was still copying ${listed(
      partial.map(({ source }) => source.name),
      MAX_NAMED,
    )}. Records, offsets and parts of transactions may be missing.`;
  const brokers = client.metadata.brokers.size;
  const thinner = copied.filter(({ replicationFactor }) => replicationFactor > brokers);
  if (thinner.length > 0)
    yield `The cluster has only ${counted(brokers, 'running broker')}, so there will be fewer replicas of ${namesOf(thinner)}.`;
  for (const { topic, partition, startOffset, endOffset } of header.gaps) {
    if (copied.some(({ source }) => source.name === topic))
      yield `The backup lacks the offsets ${startOffset} to ${endOffset - 1n} of ${topic}-${partition}: they were deleted before they were copied.`;
  }
  const ageMs = client.ports.clock.nowMs() - header.timeMs;
  const expiring = copied.filter(({ configs }) => {
    const setting = (key: 'cleanup.policy' | 'retention.ms') =>
      configs.get(key) ??
      metadata.topicDefaults.find(({ name }) => name === key)?.value ??
      TOPIC_SETTINGS[key].defaultText!;
    const retentionMs = Number(setting('retention.ms'));
    return (
      setting('cleanup.policy').includes('delete') && retentionMs >= 0 && ageMs > NOTABLE_AGE * retentionMs
    );
  });
  if (expiring.length > 0)
    yield `Records keep their timestamps, so retention may at once delete restored records of ${namesOf(expiring)}. To keep them, add --config retention.ms=-1.`;
}
