import { TOPIC_STORAGE_KEYS } from './storage.ts';
import type { Properties } from './values.ts';

export const IMPORT_STATUS_KEY = TOPIC_STORAGE_KEYS.importState;

/** The status of a topic that gets, or once got, the batches of another cluster: see imports/README.md. */
export interface ImportStatus {
  readonly state: 'importing' | 'sealing' | 'sealed';
  /** Leader epochs up to this one may be the source's. Once the topic is sealed, its own are higher. */
  readonly epoch: number;
  /** `mirror:NAME`, `restore:ID`, or `trash` for a topic that has come back from there in the middle of an import. */
  readonly owner: string;
}

export function encodeImportStatus({ state, epoch, owner }: ImportStatus): string {
  return `${state} ${epoch} ${owner}`;
}

/** The status among a topic's own settings. */
export function importStatusIn(own: Properties): ImportStatus | undefined {
  const match = own.get(IMPORT_STATUS_KEY)?.match(/^(importing|sealing|sealed) (-?\d+) (.*)$/s);
  return match
    ? { state: match[1] as ImportStatus['state'], epoch: Number(match[2]), owner: match[3]! }
    : undefined;
}

/** The name of the mirror that imports a topic; undefined for a restore. */
export function mirrorOf({ owner }: Pick<ImportStatus, 'owner'>): string | undefined {
  return /^mirror:(.*)/s.exec(owner)?.[1];
}

/** The reason why clients can't change a topic with this status. */
export function whyReadOnly(topic: string, { owner, state }: ImportStatus): string {
  if (state === 'sealing')
    return `Topic ${topic} is read-only until all of its partitions have finished their import: try again soon`;
  const mirror = mirrorOf({ owner });
  return mirror === undefined
    ? `Topic ${topic} is read-only while it is restored from a backup. If "odradek backup restore URL" was interrupted, run it again.`
    : `Topic ${topic} is read-only, because mirror ${mirror} copies it from another cluster. Write to the source, or run "odradek mirror promote ${mirror}".`;
}

/** Whether a topic with these settings lacks records, because a restore from a backup has not copied them yet. */
export function isHalfRestored(own: Properties): boolean {
  const status = importStatusIn(own);
  return status?.state === 'importing' && mirrorOf(status) === undefined;
}

/** The mirror that keeps a topic with these settings read-only. */
export function mirrorIn(own: Properties): string | undefined {
  const status = importStatusIn(own);
  return status === undefined || status.state === 'sealed' ? undefined : mirrorOf(status);
}
