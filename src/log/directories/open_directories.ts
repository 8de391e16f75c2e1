import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { NodeId } from '../../model/ids.ts';
import type { Disk, Random } from '../../model/ports.ts';
import { randomUuid } from '../../model/uuid.ts';
import type { InventoryServices } from '../inventory/inventory.ts';
import { replayJournal } from '../journal/replay_journal.ts';
import type { DirectoryRoom } from '../space/directory_room.ts';
import { freeAtStart } from '../space/free_at_start.ts';
import { LogDirectory, METADATA_LOG } from './log_directory.ts';
import { checkMetaProperties, newMetaProperties } from './meta_properties.ts';
import { parsePartitionDirectory } from './partition_name.ts';

interface OpenDirectoriesOptions {
  readonly nodeId: NodeId;
  /** `log.dirs` */
  readonly logDirs: readonly string[];
  /** `metadata.log.dir`, or the first of `log.dirs`. */
  readonly metadataLogDir: string;
  /** Whether a node without data must not start (`empty.log.dirs=refuse`). */
  readonly refusesEmpty: boolean;
  /** Whether no other node has the metadata log. Then the node must not start if it has logs but no metadata log. */
  readonly needsMetadataLog: boolean;
  readonly needsRoom: boolean;
  readonly roomOf: (path: string) => DirectoryRoom;
  /** Called for each directory that goes offline, during the start or later. */
  readonly failed: (directory: LogDirectory, failure: Failure) => void;
}

export interface OpenedDirectories {
  /** The directories of `log.dirs`, in their order. At least one is online. */
  readonly forLogs: readonly LogDirectory[];
  /** The directory of the metadata log. It may be one of {@link forLogs}. */
  readonly forMetadata: LogDirectory;
}

interface Ports extends InventoryServices {
  readonly random: Random;
}

/**
 * Locks all directories of a node for this process, checks that they belong to the node, writes `meta.properties` where
 * it is missing, finds the logs, and replays their journals.
 * @returns why the broker can't start: INVALID_CONFIG, INCONSISTENT_CLUSTER_ID or KAFKA_STORAGE_ERROR. No directory is
 *   locked then.
 */
export async function openDirectories(
  ports: Ports,
  options: OpenDirectoriesOptions,
): Promise<OpenedDirectories | Failure> {
  const paths = options.logDirs.map(normalizePath);
  const twice = paths.find((path, index) => paths.indexOf(path) !== index);
  if (twice !== undefined) {
    return new Failure(Errors.INVALID_CONFIG, `log.dirs names ${twice} twice: remove one of the two`);
  }
  const make = (path: string): LogDirectory =>
    new LogDirectory({ ...ports, path, room: options.roomOf(path), failed: options.failed });
  const forLogs = paths.map(make);
  const metadataPath = normalizePath(options.metadataLogDir);
  const forMetadata = forLogs.find(({ path }) => path === metadataPath) ?? make(metadataPath);
  const all = [...new Set([forMetadata, ...forLogs])];
  const opened = { forLogs, forMetadata };
  const failure = (await openAll(all)) ?? (await prepare(ports, options, opened, all));
  if (failure === undefined) return opened;
  for (const directory of all) directory.release();
  return failure;
}

/** Removes redundant parts of a path, so that two names of the same directory are the same text. */
export function normalizePath(path: string): string {
  const parts = path.split('/').filter((part, index) => part !== '.' && (part !== '' || index === 0));
  return parts.length === 0 ? '.' : parts.join('/') || '/';
}

async function openAll(directories: readonly LogDirectory[]): Promise<Failure | undefined> {
  for (const directory of directories) {
    const failure = await directory.open();
    if (failure !== undefined) return failure;
  }
  return undefined;
}

async function prepare(
  ports: Ports,
  { nodeId, refusesEmpty, needsMetadataLog, needsRoom }: OpenDirectoriesOptions,
  { forLogs, forMetadata }: OpenedDirectories,
  all: readonly LogDirectory[],
): Promise<Failure | undefined> {
  const online = all.filter(directory => directory.isOnline);
  const found = online.flatMap(({ path, meta }) => (meta === undefined ? [] : [{ path, meta }]));
  const refused = checkMetaProperties(nodeId, found);
  if (refused !== undefined) return refused;
  if (refusesEmpty && forMetadata.isOnline && forMetadata.meta?.clusterId === undefined) {
    return new Failure(
      Errors.INVALID_CONFIG,
      `${forMetadata.path} has no data of this node, and empty.log.dirs=refuse does not allow that. If a volume is missing, mount it. To start without data, remove the setting.`,
    );
  }
  for (const directory of online) {
    const misplaced = await directory.attempt(() => checkContent(ports.disk, directory, forMetadata));
    if (misplaced !== undefined && directory.isOnline) return misplaced;
  }
  const missing = needsMetadataLog
    ? await forMetadata.attempt(() => checkMetadataLog(ports.disk, online, forMetadata))
    : undefined;
  if (missing !== undefined && forMetadata.isOnline) return missing;
  for (const directory of online) await directory.attempt(() => freeAtStart(ports, directory));
  if (needsRoom && forMetadata.room.isExhausted) {
    const lack = forMetadata.room.lacksInodes ? 'inodes' : 'space';
    return new Failure(
      Errors.KAFKA_STORAGE_ERROR,
      `Cannot write to ${forMetadata.path}: ENOSPC: its disk has no ${lack} left`,
    );
  }
  for (const directory of online) await completeMetaProperties(ports.random, nodeId, directory, forMetadata);
  const unusable = checkUsable(forLogs, forMetadata);
  if (unusable !== undefined) return unusable;
  for (const directory of forLogs) await directory.findLogs();
  await Promise.all(forLogs.map(directory => directory.attempt(() => replayJournal(ports, directory))));
  return checkUsable(forLogs, forMetadata);
}

/** Checks that the directory has no logs that do not belong there. */
function checkContent(disk: Disk, directory: LogDirectory, forMetadata: LogDirectory): Failure | undefined {
  const { path, meta } = directory;
  if (directory !== forMetadata && disk.exists(`${path}/${METADATA_LOG}`)) {
    return new Failure(
      Errors.INVALID_CONFIG,
      `The metadata log is in ${path}, but metadata.log.dir is ${forMetadata.path}. Correct the setting, or move the log.`,
    );
  }
  if (meta !== undefined) return undefined;
  const log = findLog(disk, path);
  if (log === undefined) return undefined;
  return new Failure(
    Errors.INVALID_CONFIG,
    `The log directory ${path} has logs (${log}) but no meta.properties, which says which node they belong to. Restore the file, or move the logs away.`,
  );
}

/** Checks that there are no logs without the metadata log that describes them. */
function checkMetadataLog(
  disk: Disk,
  online: readonly LogDirectory[],
  forMetadata: LogDirectory,
): Failure | undefined {
  const folder = `${forMetadata.path}/${METADATA_LOG}`;
  // A repair that was interrupted has the files in a folder of its own.
  if (disk.exists(folder) && disk.list(folder).some(name => /\.(log|checkpoint|ready)$/.test(name)))
    return undefined;
  const withLogs = online.find(
    ({ path, meta }) => meta?.clusterId !== undefined && findLog(disk, path) !== undefined,
  );
  if (withLogs === undefined) return undefined;
  return new Failure(
    Errors.INVALID_CONFIG,
    `${withLogs.path} has logs, but the metadata log that describes them is not in ${forMetadata.path}. Perhaps a directory is missing in log.dirs, or is no longer the first one. Correct log.dirs or metadata.log.dir, and start again. If the metadata is lost, "odradek cluster recover" rebuilds the topics. To start over without the metadata, start once with --override empty.log.dirs=accept`,
  );
}

/** Name of the first log found in the directory; undefined if it has none. */
function findLog(disk: Disk, path: string): string | undefined {
  return disk.list(path).find(name => parsePartitionDirectory(name)?.kind === 'log');
}

/** Adds to the directory's `meta.properties` what is missing. */
async function completeMetaProperties(
  random: Random,
  nodeId: NodeId,
  directory: LogDirectory,
  forMetadata: LogDirectory,
): Promise<void> {
  const { meta } = directory;
  if (meta?.directoryId !== undefined && meta.nodeId !== undefined && meta.clusterId !== undefined) return;
  const directoryId = meta?.directoryId ?? randomUuid(random);
  // The metadata log's directory decides which cluster the node belongs to.
  const clusterId = meta?.clusterId ?? forMetadata.meta?.clusterId;
  const completed = { ...(meta ?? newMetaProperties(nodeId, directoryId)), nodeId, directoryId, clusterId };
  if (meta?.directoryId !== directoryId || meta.nodeId !== nodeId || meta.clusterId !== clusterId) {
    await directory.setMeta(completed);
  }
}

function checkUsable(forLogs: readonly LogDirectory[], forMetadata: LogDirectory): Failure | undefined {
  if (forMetadata.failure !== undefined) {
    return new Failure(
      Errors.KAFKA_STORAGE_ERROR,
      `The node can't run without its metadata log. ${forMetadata.failure.message}`,
    );
  }
  const first = forLogs[0]?.failure;
  if (first === undefined || forLogs.some(directory => directory.isOnline)) return undefined;
  return new Failure(Errors.KAFKA_STORAGE_ERROR, `No log directory can be used. ${first.message}`);
}
