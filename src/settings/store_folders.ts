import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { Disk } from '../model/ports.ts';
import { parseStoreUrl } from '../model/store_location.ts';
import type { BrokerSettings } from './broker_settings.ts';
import { tierLocation } from './tier_settings.ts';

/**
 * Refuses a backup or a tier inside a log directory. It would be lost with the logs, and its folders could be taken for
 * logs. Only the names are compared, because a look at a hung mount would block the start.
 */
export function checkStoreFolders(
  settings: BrokerSettings,
  disk: Pick<Disk, 'absolutePath' | 'isInMemory'>,
): Failure | undefined {
  const { backupUrl, logDirs, metadataLogDir, remoteLogStorageUrl, roles } = settings;
  if (!roles.includes('broker') || disk.isInMemory === true) return undefined;
  const prefixOf = (path: string) => {
    const prefix = disk.absolutePath(path).replace(/\/?$/, '/');
    const isOnWindows = /^[a-z]:/i.test(prefix);
    return isOnWindows ? prefix.toLowerCase() : prefix;
  };
  const tierKey = remoteLogStorageUrl === undefined ? 'rsm.config.storage.root' : 'remote.log.storage.url';
  for (const [key, location] of [
    ['backup.url', parseStoreUrl(backupUrl)],
    [tierKey, tierLocation(settings)],
  ] as const) {
    if (failed(location) || typeof location === 'string' || location.kind !== 'folder') continue;
    const directory = [...logDirs, metadataLogDir].find(each =>
      prefixOf(location.path).startsWith(prefixOf(each)),
    );
    if (directory !== undefined)
      return new Failure(
        Errors.INVALID_CONFIG,
        `${key} names ${location.path}, which is in the log directory ${disk.absolutePath(directory)} and would be lost with it. Choose a folder outside the log directories, preferably on another disk.`,
      );
  }
  return undefined;
}
