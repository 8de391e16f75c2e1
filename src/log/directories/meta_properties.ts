import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { asNodeId, type NodeId, type Uuid } from '../../model/ids.ts';
import { isReservedUuid, isUuid } from '../../model/uuid.ts';
import { parsePropertiesFile } from '../../settings/properties_file.ts';

/*
 * `meta.properties`: the node and cluster that a log directory belongs to. Java properties with the keys `version`,
 * `cluster.id`, `node.id` (`broker.id` in version 0, which Kafka wrote with ZooKeeper) and `directory.id` (KIP-858).
 */

export const META_PROPERTIES_FILE = 'meta.properties';
const CURRENT_VERSION = 1;
const MAX_NODE_ID = 0x7fffffff;

export interface MetaProperties {
  readonly version: 0 | 1;
  /** Undefined until the node belongs to a cluster. */
  readonly clusterId: string | undefined;
  readonly nodeId: NodeId | undefined;
  readonly directoryId: Uuid | undefined;
}

/** The properties of a new directory. */
export function newMetaProperties(nodeId: NodeId, directoryId: Uuid): MetaProperties {
  return { version: CURRENT_VERSION, clusterId: undefined, nodeId, directoryId };
}

/**
 * Parses the file.
 * @param path for the error message
 * @returns INVALID_CONFIG if the file is malformed
 */
export function parseMetaProperties(text: string, path: string): MetaProperties | Failure {
  const values = new Map(parsePropertiesFile(text).map(({ key, value }) => [key, value.trim()]));
  const malformed = (why: string) =>
    new Failure(
      Errors.INVALID_CONFIG,
      `Cannot use ${path}: ${why}. Restore the file; to start over, remove the whole directory with its logs.`,
    );
  const version = values.get('version') ?? '0';
  if (version !== '0' && version !== '1') return malformed(`its version is "${version}", not 0 or 1`);
  const nodeKey = version === '0' ? 'broker.id' : 'node.id';
  const nodeId = values.get(nodeKey);
  if (nodeId === undefined && version === '1') return malformed('it has no node.id');
  if (nodeId !== undefined && !(/^\d{1,10}$/.test(nodeId) && Number(nodeId) <= MAX_NODE_ID)) {
    return malformed(`its ${nodeKey} is "${nodeId}"`);
  }
  const directoryId = values.get('directory.id');
  if (directoryId !== undefined && (!isUuid(directoryId) || isReservedUuid(directoryId))) {
    return malformed(`its directory.id is "${directoryId}"`);
  }
  const clusterId = values.get('cluster.id');
  if (clusterId === '') return malformed('its cluster.id is empty');
  return {
    version: version === '0' ? 0 : 1,
    clusterId,
    nodeId: nodeId === undefined ? undefined : asNodeId(Number(nodeId)),
    directoryId,
  };
}

export function formatMetaProperties(meta: MetaProperties): string {
  const { version, clusterId, nodeId, directoryId } = meta;
  const pairs = [
    ['cluster.id', clusterId],
    ['directory.id', directoryId],
    [version === 0 ? 'broker.id' : 'node.id', nodeId],
    ['version', version],
  ];
  return pairs.flatMap(([key, value]) => (value === undefined ? [] : [`${key}=${value}\n`])).join('');
}

/** The path of a directory, and its `meta.properties`. */
interface MetaPropertiesAt {
  readonly path: string;
  readonly meta: MetaProperties;
}

/**
 * Checks that all directories belong to this node, and to the same cluster.
 * @param nodeId the configured `node.id`
 * @returns INVALID_CONFIG or INCONSISTENT_CLUSTER_ID if they don't
 */
export function checkMetaProperties(nodeId: NodeId, found: readonly MetaPropertiesAt[]): Failure | undefined {
  let cluster: { readonly id: string; readonly path: string } | undefined;
  const directories = new Map<Uuid, string>();
  for (const { path, meta } of found) {
    if (meta.nodeId !== undefined && meta.nodeId !== nodeId) {
      return new Failure(
        Errors.INVALID_CONFIG,
        `The log directory ${path} belongs to node ${meta.nodeId}, but this node is configured as node ${nodeId}. Correct node.id, or give this node a directory of its own.`,
      );
    }
    if (meta.clusterId !== undefined && cluster !== undefined && meta.clusterId !== cluster.id) {
      return new Failure(
        Errors.INCONSISTENT_CLUSTER_ID,
        `The log directory ${path} belongs to cluster ${meta.clusterId}, and ${cluster.path} to cluster ${cluster.id}. Remove the directories of other clusters from log.dirs.`,
      );
    }
    if (meta.clusterId !== undefined) cluster ??= { id: meta.clusterId, path };
    if (meta.directoryId === undefined) continue;
    const other = directories.get(meta.directoryId);
    if (other !== undefined) {
      return new Failure(
        Errors.INVALID_CONFIG,
        `The log directories ${other} and ${path} both have the directory.id ${meta.directoryId}: one is a copy of the other. Remove one of them from log.dirs.`,
      );
    }
    directories.set(meta.directoryId, path);
  }
  return undefined;
}
