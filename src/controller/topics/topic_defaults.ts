import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import { storedRecord } from '../../metadata/stored_record.ts';
import { countMachines } from '../../model/machines.ts';
import { STORAGE_KEYS, storedMarkers } from '../../settings/storage.ts';
import type { ControllerContext } from '../controller_context.ts';
import { placeableBrokers } from './new_partitions.ts';
import { MIN_ISR_CONFIG } from './topic_policies.ts';

/*
 * Defaults for new topics, for requests that leave the number of replicas to a cluster without such a setting. Clusters
 * that were created by older releases keep Kafka's defaults: one replica, and min.insync.replicas=1. A hidden setting,
 * written when a cluster is created, marks those with the new defaults.
 */

const REPLICAS = 'replicas';
const MIN_ISR = 'min.isr';
type Default = typeof REPLICAS | typeof MIN_ISR;
const BY_SIZE = storedMarkers<Default>(STORAGE_KEYS.topicDefaults);

/** More replicas are seldom worth their cost. */
const MAX_DEFAULT_REPLICAS = 3;
/** With three replicas of which two have to be in sync, one machine can fail without loss of records or service. */
const MIN_ISR_OF_THREE = 2;

type Context = Pick<ControllerContext, 'image' | 'node'>;

/** The record that marks a new cluster as one with defaults by size. */
export function foundingDefaults({ node }: Pick<Context, 'node'>): MetadataRecord {
  return defaultsBySize({ hasMinIsr: node.resolved.properties.has(MIN_ISR_CONFIG) });
}

/** @param hasMinIsr whether `min.insync.replicas` is configured */
export function defaultsBySize({ hasMinIsr }: { readonly hasMinIsr: boolean }): MetadataRecord {
  return storedRecord(BY_SIZE, hasMinIsr ? [REPLICAS] : [REPLICAS, MIN_ISR]);
}

/**
 * The record that ends the default of `min.insync.replicas` by size, after a value was set for all topics.
 */
export function minIsrWasSet(context: Pick<Context, 'image'>): MetadataRecord[] {
  return BY_SIZE.read(context.image.configs).includes(MIN_ISR) ? [storedRecord(BY_SIZE, [REPLICAS])] : [];
}

/** The default number of replicas of a new topic. */
export function defaultReplicationFactor(context: Context & Pick<ControllerContext, 'settings'>): number {
  if (!isBySize(context, REPLICAS)) return context.settings.defaultReplicationFactor;
  return Math.max(1, Math.min(MAX_DEFAULT_REPLICAS, countMachines(placeableBrokers(context))));
}

/**
 * The `min.insync.replicas` of a new topic with the default number of replicas; undefined when it has no value of its
 * own.
 */
export function defaultMinIsr(context: Context, replicationFactor: number): number | undefined {
  const isApplied = replicationFactor >= MAX_DEFAULT_REPLICAS && isBySize(context, MIN_ISR);
  return isApplied ? MIN_ISR_OF_THREE : undefined;
}

/** Whether the default depends on the size of the cluster. It does not if the number of replicas is configured. */
function isBySize({ image, node }: Context, what: Default): boolean {
  if (node.resolved.properties.has('default.replication.factor')) return false;
  return BY_SIZE.read(image.configs).includes(what);
}
