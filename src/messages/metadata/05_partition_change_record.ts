import {
  array,
  bool,
  int8,
  int32,
  int64,
  type MessageOf,
  message,
  string,
  uuid,
} from '../../protocol/schema.ts';
import { OwnTag } from '../own_tags.ts';

/* The changed fields of a partition. */

export const PartitionChangeRecord = message(
  { name: 'PartitionChangeRecord', key: 5, versions: '0-2', flexible: '0+' },
  {
    partitionId: int32('0+', { default: -1 }),
    topicId: uuid('0+'),
    isr: array('0+', 'int32', { nullable: '0+', default: null, tag: 0 }),
    leader: int32('0+', { default: -2, tag: 1 }),
    replicas: array('0+', 'int32', { nullable: '0+', default: null, tag: 2 }),
    removingReplicas: array('0+', 'int32', { nullable: '0+', default: null, tag: 3 }),
    addingReplicas: array('0+', 'int32', { nullable: '0+', default: null, tag: 4 }),
    leaderRecoveryState: int8('0+', { default: -1, tag: 5 }),
    directories: array('1+', 'uuid', { nullable: '1+', default: null, tag: 8 }),
    eligibleLeaderReplicas: array('2+', 'int32', { nullable: '2+', default: null, tag: 6 }),
    lastKnownElr: array('2+', 'int32', { nullable: '2+', default: null, tag: 7 }),
    /** Odradek's own field: see `PartitionRegistration.cleanSinceEpoch`. It comes with each new leader epoch; -1 stands for that epoch. */
    cleanSinceEpoch: int32('0+', { default: -1, tag: OwnTag.cleanSinceEpoch }),
    /** Odradek's own field: see `PartitionRegistration.isForked`. It counts if `cleanSinceEpoch` changes. */
    isForked: bool('0+', { default: false, tag: OwnTag.isForked }),
    /** Odradek's own field: see `PartitionRegistration.isEmptied`. It counts if `cleanSinceEpoch` changes. */
    isEmptied: bool('0+', { default: false, tag: OwnTag.isEmptied }),
    /** Odradek's own field: see `PartitionRegistration.lostEnd`. It counts if `cleanSinceEpoch` changes. */
    lostEnd: int64('0+', { tag: OwnTag.lostEnd }),
    /** Odradek's own field: see `PartitionRegistration.moveReason`. It counts if `addingReplicas` changes. */
    moveReason: string('0+', { tag: OwnTag.moveReason }),
  },
);
export type PartitionChangeRecord = MessageOf<typeof PartitionChangeRecord>;
