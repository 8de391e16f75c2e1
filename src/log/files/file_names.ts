import { asOffset, type Offset } from '../../model/ids.ts';

/*
 * The names of the files in a partition's directory, as in Kafka: the base offset with 20 digits, and a suffix.
 */

/** The files of a segment, each named by the segment's base offset. */
export const FileSuffix = {
  log: '.log',
  offsetIndex: '.index',
  timeIndex: '.timeindex',
  transactionIndex: '.txnindex',
  producerSnapshot: '.snapshot',
} as const;
export type FileSuffix = (typeof FileSuffix)[keyof typeof FileSuffix];

/** The end of a file's name, which says whether the file is part of the log. */
export const FileState = {
  /** Part of the log. */
  live: '',
  /** No longer part of the log. Removed after a delay, or when the log is next loaded. */
  deleted: '.deleted',
  /** Being written by a compaction. Useless after a crash. */
  cleaned: '.cleaned',
  /** Written and synced by a compaction. It is about to replace the files that it was made from. */
  swap: '.swap',
} as const;
export type FileState = (typeof FileState)[keyof typeof FileState];

export const LEADER_EPOCH_FILE = 'leader-epoch-checkpoint';
/** Odradek's own file: see compaction/deletion_expiry.ts. */
export const EXPIRY_FILE = 'deletion-expiry-checkpoint';
export const PARTITION_METADATA_FILE = 'partition.metadata';
/** Suffix of a file that is being written, and then renamed. */
export const TEMPORARY_SUFFIX = '.tmp';

/** Suffix of a segment that was found in a log's directory, but is not part of the log. */
export const FOREIGN_SUFFIX = '.foreign';

const OFFSET_DIGITS = 20;
const NAME_PATTERN =
  /^(\d{20})(\.log|\.index|\.timeindex|\.txnindex|\.snapshot)(\.deleted|\.cleaned|\.swap)?$/;

export interface SegmentFileName {
  readonly offset: Offset;
  readonly suffix: FileSuffix;
  readonly state: FileState;
}

/** `00000000000000000042.log` for offset 42. */
export function segmentFileName(
  offset: Offset,
  suffix: FileSuffix,
  state: FileState = FileState.live,
): string {
  return `${offset.toString().padStart(OFFSET_DIGITS, '0')}${suffix}${state}`;
}

/** The path of the file with a segment's records. */
export const logFilePath = (directory: string, baseOffset: bigint): string =>
  `${directory}/${segmentFileName(asOffset(baseOffset), FileSuffix.log)}`;

/** Undefined for all other files: they are left alone. */
export function parseSegmentFileName(name: string): SegmentFileName | undefined {
  const match = NAME_PATTERN.exec(name);
  if (match === null) return undefined;
  return {
    offset: asOffset(BigInt(match[1]!)),
    suffix: match[2] as FileSuffix,
    state: (match[3] ?? FileState.live) as FileState,
  };
}
