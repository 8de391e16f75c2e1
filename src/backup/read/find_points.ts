import type { ManifestHeader } from '../../messages/backup/backup_manifest.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { BackupStore } from '../format/backup_store.ts';

/** The first kept manifest that passes a test which all later ones pass too; one past the head if none does. */
async function bisect(
  store: BackupStore,
  head: ManifestHeader,
  passes: (header: ManifestHeader) => boolean,
): Promise<number | Failure> {
  if (!passes(head)) return head.sequence + 1;
  let [low, high] = [head.oldestSequence, head.sequence];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const header = await store.header(middle);
    if (failed(header)) return header;
    if (passes(header)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** The newest kept restore point that is not after a time. */
export async function pointAt(
  store: BackupStore,
  head: ManifestHeader,
  atMs: number,
): Promise<ManifestHeader | undefined | Failure> {
  const after = await bisect(store, head, ({ timeMs }) => timeMs > atMs);
  if (failed(after)) return after;
  if (after === head.oldestSequence) return undefined;
  const last = after > head.sequence ? head : await store.header(after - 1);
  if (failed(last) || last.pointSequence === last.sequence) return last;
  return last.pointSequence < head.oldestSequence ? undefined : await store.header(last.pointSequence);
}

export async function oldestPoint(
  store: BackupStore,
  head: ManifestHeader,
): Promise<ManifestHeader | undefined | Failure> {
  const first = await bisect(store, head, ({ pointSequence }) => pointSequence >= head.oldestSequence);
  if (failed(first)) return first;
  return first > head.sequence ? undefined : await store.header(first);
}

/** The newest manifest of a backup that must exist. */
export async function requireHead(store: BackupStore): Promise<ManifestHeader | Failure> {
  return (
    (await store.head()) ?? notFound(`There is no backup at ${store.url}: compare the URL with backup.url`)
  );
}

/** Without a field, the newest restore point. */
export interface PointChoice {
  readonly atMs?: number | undefined;
  readonly sequence?: number | undefined;
}

/** @returns RESOURCE_NOT_FOUND, with the restore points that exist */
export async function findPoint(
  store: BackupStore,
  { atMs = Infinity, sequence }: PointChoice,
): Promise<ManifestHeader | Failure> {
  const head = await requireHead(store);
  if (failed(head)) return head;
  if (sequence === undefined) {
    const found = await pointAt(store, head, atMs);
    if (found !== undefined) return found;
  } else if (sequence >= head.oldestSequence && sequence <= head.sequence) {
    const found = await store.header(sequence);
    if (failed(found) || found.pointSequence === sequence) return found;
  }
  const oldest = await oldestPoint(store, head);
  if (failed(oldest)) return oldest;
  if (oldest === undefined)
    return notFound(`The backup at ${store.url} has no restore point: its first copy has not finished`);
  const wanted = sequence ?? `at or before ${new Date(atMs).toISOString()}`;
  return notFound(
    `The backup at ${store.url} has no restore point ${wanted}: the oldest is from ${new Date(oldest.timeMs).toISOString()}`,
  );
}

const notFound = (text: string) => new Failure(Errors.RESOURCE_NOT_FOUND, text);
