import {
  bytes,
  int8,
  int32,
  int64,
  type MessageOf,
  message,
  string,
  struct,
  uuid,
} from '../../protocol/schema.ts';
import { OwnTag } from '../own_tags.ts';

/* A segment in tiered storage changed its state. */

export const RemoteLogSegmentMetadataUpdateRecord = message(
  { name: 'RemoteLogSegmentMetadataUpdateRecord', key: 1, versions: '0', flexible: '0+' },
  {
    remoteLogSegmentId: struct('0+', {
      topicIdPartition: struct('0+', {
        name: string('0+'),
        id: uuid('0+'),
        partition: int32('0+'),
      }),
      id: uuid('0+'),
    }),
    brokerId: int32('0+'),
    eventTimestampMs: int64('0+'),
    customMetadata: bytes('0+', { nullable: '0+', default: null }),
    remoteLogSegmentState: int8('0+'),
    /** Only Odradek: the CRC-32C of the segment's manifest. */
    manifestCrc: int64('0+', { tag: OwnTag.manifestCrc, default: -1n }),
  },
);
export type RemoteLogSegmentMetadataUpdateRecord = MessageOf<typeof RemoteLogSegmentMetadataUpdateRecord>;
