import {
  api,
  array,
  bool,
  bytes,
  int16,
  int32,
  type MessageOf,
  message,
  string,
  uuid,
} from '../protocol/schema.ts';
import { OwnTag } from './own_tags.ts';

/* Deletes topics. Topics can be named by id since version 6. */

export const DeleteTopicsRequest = message(
  { name: 'DeleteTopicsRequest', key: 20, versions: '1-6', flexible: '4+' },
  {
    topics: array('6+', {
      name: string('6+', { nullable: '6+', default: null }),
      topicId: uuid('6+'),
    }),
    topicNames: array('0-5', 'string', { ignorable: true }),
    timeoutMs: int32('0+'),
    /** Odradek's own: see peers/calls/trash_calls.ts. */
    trashCall: bytes('4+', { nullable: '4+', default: null, ignorable: true, tag: OwnTag.trashCall }),
    /** Odradek's own: erases the topics at once, instead of keeping them in the trash. */
    purge: bool('4+', { ignorable: true, tag: OwnTag.purge }),
    /** Odradek's own: see peers/calls/backup_calls.ts. */
    backupCall: bytes('4+', { nullable: '4+', default: null, ignorable: true, tag: OwnTag.backupCall }),
  },
);
export type DeleteTopicsRequest = MessageOf<typeof DeleteTopicsRequest>;

export const DeleteTopicsResponse = message(
  { name: 'DeleteTopicsResponse', key: 20, versions: '1-6', flexible: '4+' },
  {
    throttleTimeMs: int32('1+', { ignorable: true }),
    responses: array('0+', {
      name: string('0+', { nullable: '6+' }),
      topicId: uuid('6+', { ignorable: true }),
      errorCode: int16('0+'),
      errorMessage: string('5+', { nullable: '5+', default: null, ignorable: true }),
    }),
    trashAnswer: bytes('4+', { nullable: '4+', default: null, ignorable: true, tag: OwnTag.trashCall }),
    backupAnswer: bytes('4+', { nullable: '4+', default: null, ignorable: true, tag: OwnTag.backupCall }),
  },
);
export type DeleteTopicsResponse = MessageOf<typeof DeleteTopicsResponse>;

export const DeleteTopics = api({
  key: 20,
  name: 'DeleteTopics',
  listeners: ['broker', 'controller'],
  request: DeleteTopicsRequest,
  response: DeleteTopicsResponse,
});
