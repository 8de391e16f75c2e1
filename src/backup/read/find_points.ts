import type { ManifestHeader } from '../../messages/backup/backup_manifest.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { type BackupStore, isDamage } from '../format/backup_store.ts';

/** A search steps over this many damaged manifests in a row. */
const MAX_DAMAGED = 16;

type Found = Promise<ManifestHeader | undefined | Failure>;

/** The last header in a range that is not damaged. */
async function lastReadable(store: BackupStore, first: number, last: number): Found {
  for (let sequence = last; sequence >= Math.max(first, last - MAX_DAMAGED); sequence--) {
    const header = await store.header(sequence);
    if (!failed(header) || !isDamage(header)) return header;
  }
  return undefined;
}

/** The readable manifests on both sides of the place from which all pass a test. */
async function bisect(
  store: BackupStore,
  head: ManifestHeader,
  passes: (header: ManifestHeader) => boolean,
): Promise<{ readonly before?: ManifestHeader | undefined; readonly after?: ManifestHeader } | Failure> {
  if (!passes(head)) return { before: head };
  let before: ManifestHeader | undefined;
  let after = head;
  for (let low = head.oldestSequence; low < after.sequence; ) {
    const middle = Math.floor((low + after.sequence) / 2);
    const header = await lastReadable(store, low, middle);
    if (failed(header)) return header;
    if (header !== undefined && passes(header)) after = header;
    else [before, low] = [header ?? before, middle + 1];
  }
  return { before, after };
}

/** The newest kept restore point that is not after a time. */
export async function pointAt(store: BackupStore, head: ManifestHeader, atMs: number): Found {
  const { oldestSequence } = head;
  let found = await bisect(store, head, ({ earliestMs }) => earliestMs > atMs);
  while (!failed(found)) {
    const { before } = found;
    if (before === undefined || before.pointSequence < oldestSequence) return undefined;
    const point =
      before.pointSequence === before.sequence ? before : await store.header(before.pointSequence);
    if (failed(point) || point.timeMs <= atMs) return point;
    // The clock was in doubt, and may have been right.
    found = await bisect(store, { ...point, oldestSequence }, ({ timeMs }) => timeMs > atMs);
  }
  return found;
}

export async function oldestPoint(store: BackupStore, head: ManifestHeader): Found {
  const found = await bisect(store, head, ({ pointSequence }) => pointSequence >= head.oldestSequence);
  return failed(found) ? found : found.after;
}

/** The newest manifest of a backup that must exist. */
export async function requireHead(store: BackupStore): Promise<ManifestHeader | Failure> {
  return (
    (await store.head()) ?? notFound(`There is no backup at ${store.url}: compare the URL with backup.url`)
  );
}

/** Like {@link requireHead}, but steps over damaged manifests. */
async function readableHead(store: BackupStore): Promise<ManifestHeader | Failure> {
  const sequence = await store.headSequence();
  if (failed(sequence)) return sequence;
  return (await lastReadable(store, 1, sequence ?? 0)) ?? (await requireHead(store));
}

/** Without a field, the newest complete restore point. */
export interface PointChoice {
  readonly atMs?: number | undefined;
  readonly sequence?: number | undefined;
  readonly allowsPartial?: boolean | undefined;
}

export const isPartial = ({ behindCount }: ManifestHeader): boolean => behindCount >= 0;

/** The last manifest up to a time, if it is a partial restore point. */
async function partialPointAt(store: BackupStore, head: ManifestHeader, atMs: number): Found {
  const found = await bisect(store, head, ({ timeMs }) => timeMs > atMs);
  if (failed(found)) return found;
  return found.before !== undefined && isPartial(found.before) ? found.before : undefined;
}

/** @returns RESOURCE_NOT_FOUND, with the restore points that exist */
export async function findPoint(
  store: BackupStore,
  { allowsPartial = false, atMs = Infinity, sequence }: PointChoice,
): Promise<ManifestHeader | Failure> {
  // An older restore point must not pass for the newest.
  const head = await ((sequence ?? atMs) === Infinity ? requireHead(store) : readableHead(store));
  if (failed(head)) return head;
  if (sequence === undefined) {
    const found =
      (allowsPartial ? await partialPointAt(store, head, atMs) : undefined) ??
      (await pointAt(store, head, atMs));
    if (found !== undefined) return found;
  } else if (sequence >= head.oldestSequence && sequence <= head.sequence) {
    const found = await store.header(sequence);
    if (failed(found) || found.pointSequence === sequence) return found;
    if (isPartial(found))
      return allowsPartial
        ? found
        : notFound(`Restore point ${sequence} is a partial one: add --partial to use it`);
  }
  const oldest = await oldestPoint(store, head);
  if (failed(oldest)) return oldest;
  if (oldest === undefined)
    return notFound(
      `The backup at ${store.url} has no restore point: its first copy has not finished${isPartial(head) ? '. --partial uses the records that it has' : ''}`,
    );
  const wanted = sequence ?? `at or before ${new Date(atMs).toISOString()}`;
  return notFound(
    `The backup at ${store.url} has no restore point ${wanted}: the oldest is from ${new Date(oldest.timeMs).toISOString()}`,
  );
}

const notFound = (text: string) => new Failure(Errors.RESOURCE_NOT_FOUND, text);
