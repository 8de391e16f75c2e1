import { disasterRecoveryObstacle } from '../../disaster_recovery/marks.ts';
import { LogDirectories } from '../../log/directories/log_directories.ts';
import { normalizePath } from '../../log/directories/open_directories.ts';
import { OpenFiles } from '../../log/files/open_files.ts';
import type { LogServices } from '../../log/log_types.ts';
import { withReserveFiles } from '../../log/space/reserve_disk.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { checkStoreFolders } from '../../settings/store_folders.ts';
import { readTrustedTime } from '../clock/trusted_time_file.ts';
import { DiskWatch } from '../impairments/disk_watch.ts';
import { NO_BROKER_EPOCH } from '../membership/broker_membership.ts';
import type { logMemory } from './log_memory.ts';
import type { StartContext } from './start_context.ts';

/** The log directories of a node, and what the logs in them share. */
export interface NodeStorage {
  readonly logServices: LogServices;
  readonly directories: LogDirectories;
  readonly diskWatch: DiskWatch;
  /** Whether the directories belonged to no cluster when this process opened them. */
  readonly isNewNode: boolean;
}

export async function openStorage(
  context: StartContext,
  memory: ReturnType<typeof logMemory>,
): Promise<NodeStorage | Failure> {
  const { fatal, late, loggers, node, ports, shutdown } = context;
  const { clock, random } = ports;
  const { logDirs, metadataLogDir } = node.current;
  const disk = withReserveFiles(ports.disk, [...logDirs, metadataLogDir].map(normalizePath));
  const obstacle =
    checkStoreFolders(node.current, ports.disk) ??
    disasterRecoveryObstacle(ports.disk, node.current.metadataLogDir);
  if (obstacle !== undefined) return obstacle;
  const logServices: LogServices = {
    disk,
    clock,
    random,
    logger: loggers.of('log'),
    files: new OpenFiles(disk),
    holds: [],
    ...memory,
  };
  const directories = await LogDirectories.open(logServices, {
    settings: node,
    directoryFailed: (directory, failure) =>
      late.opened.ifSet?.services.replicas.directoryFailed(directory, failure),
    incarnationId: context.incarnationId,
    needsRoom: context.hadFullDisk,
    lastRegistered: () => late.opened.value.services.metadata.image.cluster.brokers.get(node.current.nodeId),
    metadataOffset: () => late.opened.value.services.metadata.image.lastOffset,
    moved: ({ topic, partition: index }) => {
      const { reports, services } = late.opened.value;
      const partition = services.replicas.partition(topic, index);
      if (!failed(partition)) reports.opened(partition);
    },
    marked: () => late.broker.ifSet?.membership.sendHeartbeat(),
    fatal,
  });
  if (failed(directories)) return directories;
  // The recovery of the metadata log may change the time of its file.
  const trusted = readTrustedTime(disk, directories.metadataDirectory, clock.nowMs());
  if (trusted !== undefined) context.guardedClock?.startedAfter(trusted.timeMs, trusted.isDoubted);
  const diskWatch = new DiskWatch(ports, directories.places);
  shutdown.at('stop tasks', () => diskWatch.stop());
  let brokerEpoch = NO_BROKER_EPOCH;
  shutdown.at('begin', () => {
    brokerEpoch = late.broker.ifSet?.membership.brokerEpoch ?? NO_BROKER_EPOCH;
  });
  shutdown.at('close logs', async () => {
    const report = await directories.close({ brokerEpoch });
    for (const { name, failure } of report.unclosed) {
      loggers.of('log').error('Cannot close a log cleanly: it is checked at the next start', {
        log: name,
        error: failure.toString(),
      });
    }
  });
  return { logServices, directories, diskWatch, isNewNode: directories.identity.clusterId === undefined };
}
