import { COORDINATOR_KINDS, internalTopic } from '../coordinator/coordinator_kinds.ts';
import { CLEAN_SHUTDOWN_FILE } from '../log/directories/clean_shutdown_file.ts';
import { readLastChange } from '../log/directories/last_change.ts';
import { METADATA_LOG } from '../log/directories/log_directory.ts';
import {
  checkMetaProperties,
  formatMetaProperties,
  META_PROPERTIES_FILE,
  type MetaProperties,
  newMetaProperties,
  parseMetaProperties,
} from '../log/directories/meta_properties.ts';
import { normalizePath } from '../log/directories/open_directories.ts';
import { partitionName } from '../log/directories/partition_name.ts';
import { KEEP_MARK } from '../log/directories/stray_logs.ts';
import { readText, writeFileDurably } from '../log/files/durable_file.ts';
import { TEMPORARY_SUFFIX } from '../log/files/file_names.ts';
import { carryInventoryOver } from '../log/inventory/inventory.ts';
import { removeTrashMarks } from '../log/trash/trash_folder.ts';
import { type Failure, failed } from '../model/failure.ts';
import type { NodeId } from '../model/ids.ts';
import type { DirectoryLock, Disk, Random } from '../model/ports.ts';
import { REMOTE_METADATA_TOPIC } from '../model/topic_name.ts';
import { randomUuid } from '../model/uuid.ts';
import { readFoundingId } from '../raft/formation/founding_mark.ts';
import type { OffsetAndEpoch } from '../raft/offset_and_epoch.ts';
import { SUPPORTED_KRAFT_VERSIONS } from '../raft/quorum_settings.ts';
import { readBytes } from '../raft/repair/install_copy.ts';
import { metadataLogDirectory } from '../raft/replication/partition_metadata_log.ts';
import { snapshotBatches } from '../raft/snapshots/snapshot_format.ts';
import { snapshotName } from '../raft/snapshots/snapshot_store.ts';
import { DYNAMIC_VERSION } from '../raft/voters/kraft_upgrade.ts';
import { VoterSet } from '../raft/voters/voter_set.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';
import type { Configuration } from '../settings/configuration.ts';
import { topicSettings } from '../settings/topic_settings.ts';
import { BACKUP_PREFIX, backupPath, inputPath, supersededPath } from './marks.ts';
import { readLogs, readTrashedLogs } from './read_logs.ts';
import { imageOf, readMetadata } from './read_metadata.ts';
import {
  type DisasterRecoveryInput,
  decodeInput,
  encodeInput,
  refusal,
  type SurvivingLog,
  type Survivor,
  type TrashedLog,
} from './survivor.ts';

/** The state in which a disaster recovery leaves a node. */
export interface NewStart {
  readonly clusterId: string;
  /** The snapshot with which the new metadata log begins. */
  readonly snapshot: {
    readonly id: OffsetAndEpoch;
    readonly voters: VoterSet;
    readonly values: readonly Buffer[];
  };
  /** Logs that must never be deleted just because the metadata lacks their topic. */
  readonly kept: ReadonlySet<SurvivingLog | TrashedLog>;
  readonly report: object;
}

/** The directories of a node that does not run. All methods throw DiskError. */
export class StoppedNode {
  readonly id: NodeId;
  readonly settings: BrokerSettings;
  /** The log directory with the metadata. */
  readonly directory: string;
  readonly #disk: Disk;
  readonly #configuration: Configuration;
  /** All directories, that of the metadata first. */
  readonly #paths: readonly string[];
  readonly #locks: DirectoryLock[] = [];

  constructor(disk: Disk, configuration: Configuration) {
    const { settings } = configuration;
    this.#disk = disk;
    this.#configuration = configuration;
    this.id = settings.nodeId;
    this.settings = settings;
    this.#paths = [...new Set([settings.metadataLogDir, ...settings.logDirs].map(normalizePath))];
    this.directory = this.#paths[0]!;
  }

  /** Keeps the node from starting until {@link release}. */
  async lock(): Promise<Failure | undefined> {
    for (const path of this.#paths) {
      if (!this.#disk.isDirectory(path)) {
        return refusal(
          `Node ${this.id} has no directory ${path}. Mount its disk; if that is lost, create an empty directory`,
        );
      }
      const lock = await this.#disk.lockDirectory(path);
      if (lock === undefined)
        return refusal(`Node ${this.id} is running: another process uses ${path}. Stop it first`);
      this.#locks.push(lock);
    }
    return undefined;
  }

  release(): void {
    for (const lock of this.#locks.splice(0)) lock.release();
  }

  /** The input of a disaster recovery that was interrupted. */
  storedInput(): DisasterRecoveryInput | Failure | undefined {
    const path = inputPath(this.directory);
    const text = readText(this.#disk, path);
    return text === undefined ? undefined : decodeInput(text, path);
  }

  get isSuperseded(): boolean {
    return this.#disk.exists(supersededPath(this.directory));
  }

  /** Whether a disaster recovery gave the node this cluster id, and the node has not run since. */
  awaitsStart(clusterId: string | undefined): boolean {
    if (clusterId === undefined || !this.#disk.exists(backupPath(this.directory, clusterId))) return false;
    return this.#metadataFiles().length === 1;
  }

  #metadataFiles(): string[] {
    return this.#disk
      .list(metadataLogDirectory(this.directory))
      .filter(name => !name.startsWith(BACKUP_PREFIX));
  }

  /** Reads the directories, and changes nothing. */
  async survey(random: Random): Promise<Survivor | Failure> {
    const disk = this.#disk;
    const { advertisedControllerListeners, logDirs, roles } = this.settings;
    const metas = this.#readMetas();
    if (failed(metas)) return metas;
    const metadata = await readMetadata(
      disk,
      metadataLogDirectory(this.directory),
      staticVoters(this.settings),
    );
    if (failed(metadata)) return metadata;
    const directories = this.#paths.map(path => ({
      path,
      id: metas.get(path)?.directoryId ?? randomUuid(random),
      isForLogs: logDirs.map(normalizePath).includes(path),
      lastChange: readLastChange(disk, path),
      wasCleanShutdown: disk.exists(`${path}/${CLEAN_SHUTDOWN_FILE}`),
    }));
    const logs: SurvivingLog[][] = [];
    for (const directory of directories) if (directory.isForLogs) logs.push(await readLogs(disk, directory));
    return {
      nodeId: this.id,
      nonce: randomUuid(random),
      clusterId: [...metas.values()].find(meta => meta.clusterId !== undefined)?.clusterId,
      foundingId: readFoundingId(disk, metadataLogDirectory(this.directory)),
      isBroker: roles.includes('broker'),
      endpoints: roles.includes('controller')
        ? advertisedControllerListeners.map(({ name, host, port }) => ({ name, host, port }))
        : [],
      directories,
      metadata,
      logs: logs.flat(),
      trashed: this.#paths.flatMap(path => readTrashedLogs(disk, path)),
      defaults: defaultsOf(this.#configuration),
    };
  }

  #readMetas(): Map<string, MetaProperties> | Failure {
    const metas = new Map<string, MetaProperties>();
    for (const path of this.#paths) {
      if (path !== this.directory && this.#disk.exists(`${path}/${METADATA_LOG}`)) {
        return refusal(
          `The metadata log is in ${path}, not in ${this.directory}: correct log.dirs or metadata.log.dir`,
        );
      }
      const file = `${path}/${META_PROPERTIES_FILE}`;
      const text = readText(this.#disk, file);
      const meta = text === undefined ? undefined : parseMetaProperties(text, file);
      if (failed(meta)) return meta;
      if (meta !== undefined) metas.set(path, meta);
    }
    return (
      checkMetaProperties(
        this.id,
        Array.from(metas, ([path, meta]) => ({ path, meta })),
      ) ?? metas
    );
  }

  /** Whether the settings still name the directories that were surveyed. */
  hasDirectoriesOf({ directories }: Survivor): boolean {
    return directories.map(({ path }) => path).join() === this.#paths.join();
  }

  /** Stores the input. The node refuses to start until {@link rewrite} has finished. */
  async begin(input: DisasterRecoveryInput): Promise<void> {
    await writeFileDurably(this.#disk, inputPath(this.directory), encodeInput(input));
  }

  /** Gives the node its new metadata and cluster id. Every step can be repeated. */
  async rewrite(
    own: Survivor,
    { clusterId, kept, report, snapshot }: NewStart,
    nowMs: number,
  ): Promise<void> {
    const disk = this.#disk;
    for (const log of own.logs.filter(each => kept.has(each))) {
      const { path } = own.directories.find(({ id }) => id === log.directoryId)!;
      await writeFileDurably(disk, `${path}/${partitionName(log.topic, log.index)}/${KEEP_MARK}`, '');
    }
    // The node would erase these from its trash. The new meta.properties makes the renames durable.
    for (const { path } of own.trashed.filter(each => kept.has(each) && disk.exists(each.path))) {
      removeTrashMarks(disk, path);
      await writeFileDurably(disk, `${path}/${KEEP_MARK}`, '');
      disk.rename(path, path.replace(/delete$/, 'stray'));
    }
    await this.#setMetadataAside(backupPath(this.directory, clusterId), report);
    const timestamp = BigInt(nowMs);
    const batches = snapshotBatches({
      ...snapshot,
      kraftVersion: DYNAMIC_VERSION,
      timestamp,
      lastContainedLogTimestamp: timestamp,
    });
    const folder = metadataLogDirectory(this.directory);
    await writeFileDurably(disk, `${folder}/${snapshotName(snapshot.id)}`, Buffer.concat([...batches]));
    const lastId = imageOf(own.metadata).cluster.brokers.get(this.id)?.incarnationId;
    for (const { id, path } of own.directories) {
      const meta = { ...newMetaProperties(this.id, id), clusterId };
      // The report has named the missing logs, and the operator has accepted it.
      await carryInventoryOver(disk, path, lastId);
      await writeFileDurably(disk, `${path}/${META_PROPERTIES_FILE}`, formatMetaProperties(meta));
    }
    disk.remove(inputPath(this.directory));
    await disk.syncDirectory(this.directory);
  }

  /** Copies the metadata log's files, and then removes them. The report is written last, and marks a complete copy. */
  async #setMetadataAside(backup: string, report: object): Promise<void> {
    const disk = this.#disk;
    const folder = metadataLogDirectory(this.directory);
    disk.makeDirectory(backup);
    const folders = this.#metadataFiles().filter(name => disk.isDirectory(`${folder}/${name}`));
    const names = this.#metadataFiles().filter(name => !folders.includes(name));
    if (!disk.exists(`${backup}/report.json`)) {
      for (const name of names.filter(each => !each.endsWith(TEMPORARY_SUFFIX))) {
        await writeFileDurably(disk, `${backup}/${name}`, await readBytes(disk, `${folder}/${name}`));
      }
      const meta = readText(disk, `${this.directory}/${META_PROPERTIES_FILE}`);
      if (meta !== undefined) await writeFileDurably(disk, `${backup}/${META_PROPERTIES_FILE}`, meta);
      await writeFileDurably(disk, `${backup}/report.json`, `${JSON.stringify(report, undefined, 2)}\n`);
    }
    for (const path of [backup, folder, this.directory]) await disk.syncDirectory(path);
    for (const name of names) disk.remove(`${folder}/${name}`);
    // The node would finish an interrupted repair from its folder.
    for (const name of folders) {
      if (disk.exists(`${backup}/${name}`)) disk.removeDirectory(`${folder}/${name}`);
      else disk.rename(`${folder}/${name}`, `${backup}/${name}`);
    }
    await disk.syncDirectory(backup);
  }
}

function staticVoters({ controllerListenerNames, quorumVoters }: BrokerSettings): VoterSet {
  return new VoterSet(
    quorumVoters.map(({ nodeId, host, port }) => ({
      key: { id: nodeId, directoryId: undefined },
      endpoints: [{ name: controllerListenerNames[0]!, host, port }],
      supportedVersions: SUPPORTED_KRAFT_VERSIONS,
    })),
  );
}

function defaultsOf({ properties, settings }: Configuration): Survivor['defaults'] {
  return {
    minInsyncReplicas: settings.minInsyncReplicas,
    writeCaching: topicSettings(settings, new Map()).writeCaching,
    replicas: properties.has('default.replication.factor') ? settings.defaultReplicationFactor : undefined,
    voterCount: Math.max(settings.quorumVoters.length, settings.quorumBootstrapServers.length),
    allowsUncovered: settings.authorizerClassName === '' ? undefined : settings.allowEveryoneIfNoAclFound,
    internalTopics: [...COORDINATOR_KINDS.map(({ topic }) => topic), REMOTE_METADATA_TOPIC].map(name => ({
      name,
      ...internalTopic(name, settings)!,
    })),
  };
}
