/* A mirror into a cluster that has schemas of its own. Its `_schemas` can't be a copy, so the source's schemas are merged into it. */

import type { ClusterClient } from '../../client/cluster_client.ts';
import { findLogBounds } from '../../client/log_bounds.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import { hasSchemaIds } from '../../controller/schema_ids.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { isSwitched, type Mirror } from '../../metadata/image/mirror_image.ts';
import { isMirrored } from '../../metadata/mirror_rules.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { SCHEMAS_TOPIC } from '../../model/topic_name.ts';
import { type Collision, describeCollisions, planMerge } from '../../registry/merge/plan_merge.ts';
import { readSchemas, runMerge } from '../../registry/merge/run_merge.ts';
import type { MirrorParts } from '../mirror_parts.ts';
import { topicMatcherOf } from '../name_pattern.ts';
import type { SourceTopic } from '../source/source_client.ts';

interface Round {
  readonly parts: Pick<MirrorParts, 'ports' | 'registry'>;
  readonly source: ClusterClient;
  readonly sourceTopics: ReadonlyMap<string, SourceTopic>;
}

const PARTITION = { topic: SCHEMAS_TOPIC, partition: asPartitionIndex(0) };
/** Each attempt reads all schemas of the source. */
const RETRY_MS = 30_000;
export const KEEP_REGISTRY = `keep the source's registry and use --exclude ${SCHEMAS_TOPIC}, or --exclude 'PATTERN|${SCHEMAS_TOPIC}' to keep an earlier pattern`;
const NOT_COPIED = "The source's schemas are not copied";

const refusalOf = (collisions: readonly Collision[]) =>
  new Failure(
    Errors.POLICY_VIOLATION,
    `${NOT_COPIED}: ${describeCollisions(collisions, 'the source')}. Mirror into another cluster, or ${KEEP_REGISTRY}.`,
  );

const unmerged = ({ code, message }: Failure) =>
  new Failure(code, `${NOT_COPIED}: ${message}. To go on without them, ${KEEP_REGISTRY}.`);

/** Whether the mirror merges the source's schemas, if it has any. The `_schemas` of another registry gets none. */
export function takesMergedSchemas(image: MetadataImage, mirror: Mirror): boolean {
  const topic = image.topics.byName(SCHEMAS_TOPIC);
  const entry = image.configs.mirrors.topics.get(SCHEMAS_TOPIC);
  const isCopy = entry?.mirror === mirror.name && (isSwitched(entry) || isMirrored(image, entry));
  return topic !== undefined && !isCopy && hasSchemaIds(image) && topicMatcherOf(mirror)(SCHEMAS_TOPIC);
}

/** Whether a problem of a mirror is a failed merge. Reports carry problems only as texts, whose ends may be cut. */
export const isSchemaProblem = (problem: string): boolean => problem.startsWith(NOT_COPIED);

/** @returns why the source's records would be read with wrong schemas here, or why that is unknown */
export async function compareSchemas({ parts, source }: Round): Promise<Failure | undefined> {
  const [there, here] = await Promise.all([readSchemas(source), parts.registry.read()]);
  if (failed(there)) return unmerged(there);
  if (failed(here)) return unmerged(here);
  const { collisions } = await planMerge(here, there, { clock: parts.ports.clock, takesAllSettings: false });
  return collisions.length > 0 ? refusalOf(collisions) : undefined;
}

/** Merges the source's schemas whenever its topic has changed. */
export class SchemaSync {
  /** The last attempt: the id and the end of the source's topic, and the result. */
  #last: { readonly end: string; readonly atMs: number; readonly failure: Failure | undefined } | undefined;

  async run(round: Round): Promise<Failure | undefined> {
    const { parts, source, sourceTopics } = round;
    const found = await findLogBounds(source, [PARTITION], { isolationLevel: 'read_uncommitted' });
    const bounds = found.get(partitionKey(PARTITION))!;
    if (failed(bounds)) return unmerged(bounds);
    const end = `${sourceTopics.get(SCHEMAS_TOPIC)?.topicId} ${bounds.latest}`;
    const atMs = parts.ports.clock.monotonicMs();
    const last = this.#last;
    if (last?.end === end && (last.failure === undefined || atMs < last.atMs + RETRY_MS)) return last.failure;
    const failure = await merge(round);
    this.#last = { end, atMs, failure };
    return failure;
  }
}

async function merge({ parts, source }: Round): Promise<Failure | undefined> {
  const there = await readSchemas(source);
  const options = { clock: parts.ports.clock, takesAllSettings: false };
  const merged = failed(there) ? there : await runMerge(parts.registry, there, options);
  if (failed(merged)) return unmerged(merged);
  return merged.collisions.length > 0 ? refusalOf(merged.collisions) : undefined;
}
