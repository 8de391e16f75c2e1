import { LogDirectories } from '../log/directories/log_directories.ts';
import { IndexCache } from '../log/index_cache.ts';
import type { LogServices } from '../log/log_types.ts';
import { OpenFiles } from '../log/open_files.ts';
import { TailCache } from '../log/tail_cache.ts';
import { type Failure, failed } from '../model/failure.ts';
import type { StartContext } from './start_context.ts';

/** The log directories of a node, and what the logs in them share. */
export interface NodeStorage {
  readonly logServices: LogServices;
  readonly directories: LogDirectories;
}

export async function openStorage(context: StartContext): Promise<NodeStorage | Failure> {
  const { fatal, loggers, node, ports, started } = context;
  const { clock, disk, random } = ports;
  const logServices: LogServices = {
    disk,
    clock,
    random,
    logger: loggers.of('log'),
    files: new OpenFiles(disk),
    indexCache: new IndexCache(),
    tailCache: new TailCache(),
  };
  const directories = await LogDirectories.open(logServices, {
    settings: node,
    directoryFailed: (directory, failure) => started.replicas?.directoryFailed(directory, failure),
    metadataOffset: () => started.metadata!.image.lastOffset,
    moved: ({ topic, partition: index }) => {
      const partition = started.replicas!.partition(topic, index);
      if (!failed(partition)) started.reports!.opened(partition);
    },
    marked: () => started.membership?.sendHeartbeat(),
    fatal,
  });
  return failed(directories) ? directories : { logServices, directories };
}
