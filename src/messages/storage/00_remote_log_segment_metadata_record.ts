import {
  array,
  bool,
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

/* A segment in tiered storage. */

export const RemoteLogSegmentMetadataRecord = message(
  { name: 'RemoteLogSegmentMetadataRecord', key: 0, versions: '0', flexible: '0+' },
  {
    remoteLogSegmentId: struct('0+', {
      topicIdPartition: struct('0+', {
        name: string('0+'),
        id: uuid('0+'),
        partition: int32('0+'),
      }),
      id: uuid('0+'),
    }),
    startOffset: int64('0+'),
    endOffset: int64('0+'),
    brokerId: int32('0+'),
    maxTimestampMs: int64('0+'),
    eventTimestampMs: int64('0+'),
    segmentLeaderEpochs: array('0+', {
      leaderEpoch: int32('0+'),
      offset: int64('0+'),
    }),
    segmentSizeInBytes: int32('0+'),
    customMetadata: bytes('0+', { nullable: '0+', default: null }),
    remoteLogSegmentState: int8('0+'),
    txnIndexEmpty: bool('0+', { tag: 0 }),
    /** Only Odradek: an offset of the cluster's metadata at which the topic existed. */
    metadataOffset: int64('0+', { tag: OwnTag.metadataOffset, default: -1n }),
    /** Only Odradek: the log start offset at the time of the upload. */
    logStartOffset: int64('0+', { tag: OwnTag.logStartOffset, default: -1n }),
  },
);
export type RemoteLogSegmentMetadataRecord = MessageOf<typeof RemoteLogSegmentMetadataRecord>;
