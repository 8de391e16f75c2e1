import {
  api,
  array,
  bool,
  int16,
  int32,
  int64,
  type MessageOf,
  message,
  string,
} from '../protocol/schema.ts';
import { OwnTag } from './own_tags.ts';

/* Describes the log directories of a broker and the replicas in them. */

export const DescribeLogDirsRequest = message(
  { name: 'DescribeLogDirsRequest', key: 35, versions: '1-5', flexible: '2+' },
  {
    topics: array(
      '0+',
      {
        topic: string('0+'),
        partitions: array('0+', 'int32'),
      },
      { nullable: '0+' },
    ),
  },
);
export type DescribeLogDirsRequest = MessageOf<typeof DescribeLogDirsRequest>;

const DescribeLogDirsResponse = message(
  { name: 'DescribeLogDirsResponse', key: 35, versions: '1-5', flexible: '2+' },
  {
    throttleTimeMs: int32('0+'),
    errorCode: int16('3+', { ignorable: true }),
    results: array('0+', {
      errorCode: int16('0+'),
      logDir: string('0+'),
      topics: array('0+', {
        name: string('0+'),
        partitions: array('0+', {
          partitionIndex: int32('0+'),
          partitionSize: int64('0+'),
          offsetLag: int64('0+'),
          isFutureKey: bool('0+'),
          /** Only Odradek: the size of the partition in tiered storage. */
          remoteSize: int64('2+', { tag: OwnTag.remoteSize, ignorable: true }),
          /** Only Odradek: the bytes that this replica has exchanged with clients since it was opened. */
          servedBytes: int64('2+', { tag: OwnTag.servedBytes, ignorable: true }),
        }),
      }),
      totalBytes: int64('4+', { default: -1n, ignorable: true }),
      usableBytes: int64('4+', { default: -1n, ignorable: true }),
      isCordoned: bool('5+', { default: false, ignorable: true }),
      /** Only Odradek: the part of `usableBytes` that the trash takes, and would give up. */
      trashBytes: int64('4+', { tag: OwnTag.trashBytes, ignorable: true }),
    }),
  },
);

export const DescribeLogDirs = api({
  key: 35,
  name: 'DescribeLogDirs',
  listeners: ['broker'],
  request: DescribeLogDirsRequest,
  response: DescribeLogDirsResponse,
});
