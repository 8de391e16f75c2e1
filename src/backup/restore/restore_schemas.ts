/* A restore into a cluster that has schemas of its own. */
import type { ClusterClient } from '../../client/cluster_client.ts';
import { listed } from '../../model/counted.ts';
import { Errors, isRetriable } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { MAX_RECORD_BYTES } from '../../model/limits.ts';
import { SCHEMAS_TOPIC } from '../../model/topic_name.ts';
import { eachRecord } from '../../records/read_records.ts';
import { splitBatches } from '../../records/split_batches.ts';
import {
  type Collision,
  describeCollisions,
  notesOnMerge,
  planMerge,
} from '../../registry/merge/plan_merge.ts';
import { applyStored, readSchemas, registryOf, runMerge } from '../../registry/merge/run_merge.ts';
import { RegistryState } from '../../registry/registry_state.ts';
import type { BackupStore } from '../format/backup_store.ts';
import { readPartition } from '../read/read_partition.ts';
import type { RestorePoint } from '../read/restore_point.ts';
import type { PlannedTopic, RestoreRequest } from './restore_request.ts';

const MAX_NAMED = 5;
const ANYWAY = 'If consumers do not look these ids up in this cluster, add --skip-schemas';

export interface PlannedSchemas {
  /** Whether the backup's `_schemas` is no topic of the plan, because the cluster has its own. */
  readonly isTaken: boolean;
  /** The schemas to merge into the cluster's, and the number of their versions that it lacks. */
  readonly merge?: { readonly state: RegistryState; readonly versionCount: number };
  readonly warnings: readonly string[];
}

interface Facts {
  readonly point: RestorePoint;
  readonly topics: readonly PlannedTopic[];
  readonly request: RestoreRequest;
  readonly hasOwn: boolean;
}

/** Compares the ids in the backup with those of the cluster. @returns POLICY_VIOLATION if an id has two schemas */
export async function planSchemas(
  client: ClusterClient,
  store: BackupStore,
  { hasOwn, point, request, topics }: Facts,
): Promise<PlannedSchemas | Failure> {
  const source = point.topics.find(({ name }) => name === SCHEMAS_TOPIC);
  const planned = topics.find(each => each.source === source && each.name === SCHEMAS_TOPIC);
  const isTaken = planned?.state === 'exists';
  if (source === undefined || (planned !== undefined && !isTaken)) return { isTaken, warnings: [] };
  const lacking = `The schemas in the backup's ${SCHEMAS_TOPIC} are not restored.`;
  const uncompared = {
    isTaken,
    warnings: [
      `${lacking} In a cluster with another registry, the ids in the restored records mean other schemas, or none.`,
    ],
  };
  const hasRecords = topics.some(each => each.source !== source);
  if (!hasOwn || request.skipsSchemas === true || !(isTaken || hasRecords)) return uncompared;
  const warnings: string[] = [];
  const state = new RegistryState();
  const skipped = (_: unknown, { message }: Failure) => warnings.push(`Schemas are left out. ${message}.`);
  for (const partition of source.partitions.slice(0, 1)) {
    for await (const records of readPartition(store, partition, {
      skipped: request.skipsDamaged ? skipped : undefined,
    })) {
      if (failed(records)) return records;
      for (const batch of splitBatches(records).batches.filter(({ isControl }) => !isControl)) {
        const failure = eachRecord(batch, MAX_RECORD_BYTES, record => applyStored(state, record));
        if (failure !== undefined) return failure;
      }
    }
  }
  const own = await readSchemas(client);
  if (failed(own))
    return new Failure(
      own.code,
      `The schema ids can't be compared. ${own.message}. To restore without that, add --skip-schemas`,
    );
  const { collisions, settings, versions, withheld } = await planMerge(own, state, {
    clock: client.ports.clock,
    takesAllSettings: false,
  });
  if (collisions.length > 0) return refusalOf(collisions);
  const isNamed = request.topics !== undefined;
  // If the backup is of this very topic, the versions that it lacks were probably deleted on purpose.
  const isSameTopic = client.metadata.topic(SCHEMAS_TOPIC)?.topicId === source.id;
  if (!isTaken || (isSameTopic && !isNamed)) {
    if (versions.length > 0)
      warnings.push(
        `The registry lacks schemas of the backup, which the restored records may need. --topic ${SCHEMAS_TOPIC} adds them.`,
      );
    return { isTaken, warnings };
  }
  const refusal = await whyNoMerge(client);
  const isForeign = refusal?.code === Errors.POLICY_VIOLATION;
  if (refusal !== undefined && (isForeign || versions.length + settings.length + withheld.length > 0)) {
    if (!isNamed && (isForeign || request.skipsExisting === true))
      return { isTaken, warnings: [...warnings, `${lacking} ${refusal.message}.`] };
    return isForeign ? refusal : mergeFailure(refusal);
  }
  if (isNamed && versions.length === 0)
    warnings.push(
      `The registry has all schemas of this restore point. If schemas were deleted, choose a time before that with --at.`,
    );
  return { isTaken, merge: { state, versionCount: versions.length }, warnings };
}

/** An empty change tells whether the topic takes schemas at all. @returns a lasting refusal */
async function whyNoMerge(client: ClusterClient): Promise<Failure | undefined> {
  const answer = await registryOf(client).adopt([]);
  if (!failed(answer) || isRetriable(answer.code)) return undefined;
  return answer.code === Errors.INVALID_REQUEST
    ? new Failure(answer.code, "A broker runs an older release that can't merge schemas")
    : answer;
}

const mergeFailure = ({ code, message }: Failure): Failure =>
  new Failure(code, `Cannot add the backup's schemas: ${message}. To restore the rest, add --skip-schemas`);

function refusalOf(collisions: readonly Collision[]): Failure {
  return new Failure(
    Errors.POLICY_VIOLATION,
    `${describeCollisions(collisions, 'the backup')}. Restore into another cluster. Or, if no record of this cluster needs its schemas, stop its producers, run "odradek topic delete ${SCHEMAS_TOPIC} --purge", and restore again. ${ANYWAY}`,
  );
}

/** @returns warnings */
export async function mergeSchemas(
  client: ClusterClient,
  state: RegistryState,
  { takesAllSettings }: { readonly takesAllSettings: boolean },
): Promise<string[] | Failure> {
  const merged = await runMerge(registryOf(client), state, { clock: client.ports.clock, takesAllSettings });
  if (failed(merged)) return mergeFailure(merged);
  if (merged.collisions.length > 0) return refusalOf(merged.collisions);
  const warnings = [...notesOnMerge(merged)];
  if (merged.withheld.length > 0)
    warnings.push(
      `These settings of the backup's registry are left out, because they would affect schemas of this cluster: ${listed(merged.withheld, MAX_NAMED)}. Set those that you need again.`,
    );
  return warnings;
}
