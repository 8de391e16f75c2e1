import type { ManifestHeader } from '../../messages/backup/backup_manifest.ts';
import { BackupMetadata } from '../../messages/backup/backup_manifest.ts';
import { DISASTER_RECOVERY_STATE } from '../../metadata/disaster_recovery_state.ts';
import { listed } from '../../model/counted.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asUuid } from '../../model/ids.ts';
import { randomUuid } from '../../model/uuid.ts';
import { wait } from '../../model/wait.ts';
import type { Catalog } from '../format/catalog.ts';
import { decodeFrame } from '../format/frames.ts';
import { type BackupParts, obstacle } from './backup_parts.ts';

const MAX_NAMED = 5;
const MAX_DIRECTORY_IDS = 64;
const MAX_INCARNATION_IDS = 256;
/** A cluster that still runs writes a manifest within its interval and this time, unless it is idle. */
const ROUND_MS = 2_000;

const directoryIds = ({ image }: BackupParts): string[] =>
  [...image().cluster.brokers.values()].flatMap(({ directories }) => directories);

/** The fields of a new manifest that name its writer. */
export function identity(parts: BackupParts) {
  const brokers = [...parts.image().cluster.brokers.values()];
  return {
    id: randomUuid(parts.random),
    clusterId: parts.clusterId(),
    directoryIds: directoryIds(parts).sort().slice(0, MAX_DIRECTORY_IDS),
    incarnationIds: brokers.length > MAX_INCARNATION_IDS ? [] : brokers.map(each => each.incarnationId),
    metadataOffset: parts.image().lastOffset,
  };
}

/** Refuses the backup of another cluster. One from before a disaster recovery goes on, if nobody else writes it. */
export async function checkOwner(parts: BackupParts, head: ManifestHeader): Promise<Failure | undefined> {
  const { clock, image, node, store } = parts;
  if (!DISASTER_RECOVERY_STATE.read(image().configs).formerIds.includes(head.clusterId))
    return findOtherOwner(parts, head);
  // The recovery may have been tried on copies of the disks.
  await wait(clock, node.current.backupIntervalMs + ROUND_MS);
  const later = await store.head();
  if (failed(later)) return later;
  return later?.id === head.id
    ? undefined
    : obstacle(
        `The cluster from before the disaster recovery still writes to ${store.url}: stop it, or set backup.url to a new prefix or folder`,
      );
}

/**
 * Refuses to go on with the backup from before a disaster recovery if it has more than the survivors. It would follow them, and
 * its records would expire.
 * @param lacking the partitions and topics of which the cluster lacks records
 */
export function checkTakeover(
  parts: BackupParts,
  head: ManifestHeader,
  lacking: () => readonly string[],
): Failure | undefined {
  const names = head.clusterId === parts.clusterId() ? [] : lacking();
  if (names.length === 0) return undefined;
  return obstacle(
    `${parts.store.url} has records of ${listed(names, MAX_NAMED)} that this cluster lacks since its disaster recovery. Restore them from there, and set backup.url to a new prefix or folder`,
  );
}

/** The topics of a backup that this cluster neither has nor has deleted. */
export function findUnknownTopics({ image }: BackupParts, { metadataFrame }: Catalog): string[] {
  const { configs, topics } = image();
  const metadata = decodeFrame(BackupMetadata, metadataFrame);
  return (failed(metadata) ? [] : metadata.topics)
    .filter(({ id }) => topics.byId(asUuid(id)) === undefined && !configs.trash.hasDeletionOf(id))
    .map(({ name }) => name);
}

function findOtherOwner(parts: BackupParts, head: ManifestHeader): Failure | undefined {
  const refuse = (owner: string) =>
    obstacle(`${parts.store.url} has the backup of ${owner}: set backup.url to a new prefix or folder`);
  if (head.clusterId !== parts.clusterId()) return refuse(`another cluster, ${head.clusterId}`);
  const own = new Set(directoryIds(parts));
  if (head.directoryIds.length > 0 && !head.directoryIds.some(id => own.has(id)))
    return refuse('a cluster with the same id, but other disks');
  const { cluster, lastOffset } = parts.image();
  if (head.metadataOffset > lastOffset)
    return obstacle(
      `${parts.store.url} has newer metadata than this broker. If the cluster was started from copies of its disks, set backup.url to a new prefix or folder`,
    );
  // With the same metadata log, the writer knew each process that was registered then and still is.
  const hasDiverged = [...cluster.brokers.values()].some(
    ({ incarnationId, registeredAt }) =>
      registeredAt <= head.metadataOffset && !head.incarnationIds.includes(incarnationId),
  );
  return hasDiverged && head.incarnationIds.length > 0
    ? refuse('a cluster with other copies of these disks')
    : undefined;
}
