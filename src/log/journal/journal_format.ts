/*
 * The files of a journal. `.journal-0` and `.journal-1` have commits, each from the start of a page on:
 *
 *     commit   CRC-32C of the rest (4), size (4), sequence (6), incarnation id (22), frames
 *     frame    number of the ticket (4), position in the segment (4), size (4), the bytes that were appended there
 *
 * No commit shares a page with another, so a torn write harms no earlier one.
 */

import { asUuid, type Uuid } from '../../model/ids.ts';
import { crc32c } from '../../records/crc32c.ts';

export const JOURNAL_FILES = ['.journal-0', '.journal-1'] as const;
export const JOURNAL_HEAD_FILE = '.journal-head';
/**
 * A ticket has the name of a deleted file, at an offset that no log reaches. So Kafka and older releases remove it when they open
 * the log, and no frame is written over what they do to it.
 */
export const TICKET_FILE = '09223372036854775807.snapshot.deleted';

export const JOURNAL_PAGE_BYTES = 4096;
export const MAX_COMMIT_BYTES = 1024 * 1024;
export const COMMIT_HEADER_BYTES = 36;
export const FRAME_HEADER_BYTES = 12;

const SIZE_AT = 4;
const SEQUENCE_AT = 8;
const SEQUENCE_BYTES = 6;
const INCARNATION_AT = 14;

export interface Frame {
  readonly ticket: number;
  readonly position: number;
  readonly bytes: Buffer;
}

export interface Commit {
  readonly incarnationId: Uuid;
  readonly sequence: number;
  /** The header and the frames, without the padding of the last page. */
  readonly bytes: Buffer;
}

export const paddedSize = (sizeBytes: number): number =>
  Math.ceil(sizeBytes / JOURNAL_PAGE_BYTES) * JOURNAL_PAGE_BYTES;

/** @returns the end of the frame */
export function writeFrame(buffer: Buffer, at: number, { bytes, position, ticket }: Frame): number {
  buffer.writeUInt32BE(ticket, at);
  buffer.writeUInt32BE(position, at + 4);
  buffer.writeUInt32BE(bytes.length, at + 8);
  buffer.set(bytes, at + FRAME_HEADER_BYTES);
  return at + FRAME_HEADER_BYTES + bytes.length;
}

/** Completes the commit whose frames end at `endByte` of the buffer. @returns its pages */
export function sealCommit(buffer: Buffer, endByte: number, header: Omit<Commit, 'bytes'>): Buffer {
  buffer.writeUInt32BE(endByte, SIZE_AT);
  buffer.writeUIntBE(header.sequence, SEQUENCE_AT, SEQUENCE_BYTES);
  buffer.write(header.incarnationId, INCARNATION_AT, 'latin1');
  buffer.writeUInt32BE(crc32c(buffer.subarray(SIZE_AT, endByte)), 0);
  return buffer.fill(0, endByte, paddedSize(endByte)).subarray(0, paddedSize(endByte));
}

/** The size that a commit claims to have; undefined if no commit can begin with these bytes. */
export function commitSizeAt(buffer: Buffer, at: number): number | undefined {
  const sizeBytes = at + COMMIT_HEADER_BYTES > buffer.length ? 0 : buffer.readUInt32BE(at + SIZE_AT);
  return sizeBytes >= COMMIT_HEADER_BYTES && sizeBytes <= MAX_COMMIT_BYTES ? sizeBytes : undefined;
}

/** @returns undefined unless an intact commit begins there */
export function commitAt(buffer: Buffer, at: number): Commit | undefined {
  const sizeBytes = commitSizeAt(buffer, at);
  if (sizeBytes === undefined || at + sizeBytes > buffer.length) return undefined;
  const bytes = buffer.subarray(at, at + sizeBytes);
  if (bytes.readUInt32BE(0) !== crc32c(bytes.subarray(SIZE_AT))) return undefined;
  return {
    incarnationId: asUuid(bytes.toString('latin1', INCARNATION_AT, COMMIT_HEADER_BYTES)),
    sequence: bytes.readUIntBE(SEQUENCE_AT, SEQUENCE_BYTES),
    bytes,
  };
}

export function* framesOf({ bytes }: Commit): Iterable<Frame> {
  for (let at = COMMIT_HEADER_BYTES; at + FRAME_HEADER_BYTES <= bytes.length; ) {
    const start = at + FRAME_HEADER_BYTES;
    const end = start + bytes.readUInt32BE(at + 8);
    yield {
      ticket: bytes.readUInt32BE(at),
      position: bytes.readUInt32BE(at + 4),
      bytes: bytes.subarray(start, end),
    };
    at = end;
  }
}
