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

/* A new partition. */

export const PartitionRecord = message(
  { name: 'PartitionRecord', key: 3, versions: '0-2', flexible: '0+' },
  {
    partitionId: int32('0+', { default: -1 }),
    topicId: uuid('0+'),
    replicas: array('0+', 'int32'),
    isr: array('0+', 'int32'),
    removingReplicas: array('0+', 'int32'),
    addingReplicas: array('0+', 'int32'),
    leader: int32('0+', { default: -1 }),
    leaderRecoveryState: int8('0+', { default: 0, tag: 0 }),
    leaderEpoch: int32('0+', { default: -1 }),
    partitionEpoch: int32('0+', { default: -1 }),
    directories: array('1+', 'uuid'),
    eligibleLeaderReplicas: array('2+', 'int32', { nullable: '2+', default: null, tag: 1 }),
    lastKnownElr: array('2+', 'int32', { nullable: '2+', default: null, tag: 2 }),
    /** Odradek's own field: see `PartitionRegistration.cleanSinceEpoch`. -1 stands for the leader epoch. */
    cleanSinceEpoch: int32('0+', { default: -1, tag: OwnTag.cleanSinceEpoch }),
    /** Odradek's own field: see `PartitionRegistration.isForked`. */
    isForked: bool('0+', { default: false, tag: OwnTag.isForked }),
    /** Odradek's own field: see `PartitionRegistration.isEmptied`. */
    isEmptied: bool('0+', { default: false, tag: OwnTag.isEmptied }),
    /** Odradek's own field: see `PartitionRegistration.lostEnd`. */
    lostEnd: int64('0+', { tag: OwnTag.lostEnd }),
    /** Odradek's own field: see `PartitionRegistration.moveReason`. */
    moveReason: string('0+', { tag: OwnTag.moveReason }),
  },
);
export type PartitionRecord = MessageOf<typeof PartitionRecord>;
