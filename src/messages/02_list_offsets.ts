import {
  api,
  array,
  int8,
  int16,
  int32,
  int64,
  type MessageOf,
  message,
  string,
} from '../protocol/schema.ts';
import { OwnTag } from './own_tags.ts';

/* Looks up offsets by timestamp. These timestamps ask for special offsets. */
export const LATEST_TIMESTAMP = -1n;
export const EARLIEST_TIMESTAMP = -2n;
export const MAX_TIMESTAMP = -3n;
export const EARLIEST_LOCAL_TIMESTAMP = -4n;
export const LATEST_TIERED_TIMESTAMP = -5n;
export const EARLIEST_PENDING_UPLOAD_TIMESTAMP = -6n;

export const ListOffsetsRequest = message(
  { name: 'ListOffsetsRequest', key: 2, versions: '1-11', flexible: '6+' },
  {
    replicaId: int32('0+'),
    isolationLevel: int8('2+'),
    topics: array('0+', {
      name: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        currentLeaderEpoch: int32('4+', { default: -1, ignorable: true }),
        timestamp: int64('0+'),
      }),
    }),
    timeoutMs: int32('10+', { ignorable: true }),
    /** Odradek's own field: the share group whose deliveries the response should count. */
    shareGroup: string('6+', { default: '', ignorable: true, tag: OwnTag.shareGroup }),
  },
);
export type ListOffsetsRequest = MessageOf<typeof ListOffsetsRequest>;

export const ListOffsetsResponse = message(
  { name: 'ListOffsetsResponse', key: 2, versions: '1-11', flexible: '6+' },
  {
    throttleTimeMs: int32('2+', { ignorable: true }),
    topics: array('0+', {
      name: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        errorCode: int16('0+'),
        timestamp: int64('1+', { default: -1n }),
        offset: int64('1+', { default: -1n }),
        leaderEpoch: int32('4+', { default: -1 }),
        /** Odradek's own field: at most one entry, if the share group reads the partition. */
        deliveries: array(
          '6+',
          {
            acquired: int32('6+'),
            returned: int32('6+'),
            mostDeliveries: int32('6+'),
            exhausted: int32('6+'),
          },
          { ignorable: true, tag: OwnTag.shareGroup },
        ),
      }),
    }),
  },
);
export type ListOffsetsResponse = MessageOf<typeof ListOffsetsResponse>;

export const ListOffsets = api({
  key: 2,
  name: 'ListOffsets',
  listeners: ['broker'],
  request: ListOffsetsRequest,
  response: ListOffsetsResponse,
});
