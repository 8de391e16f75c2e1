import {
  api,
  array,
  bool,
  bytes,
  int8,
  int16,
  int32,
  type MessageOf,
  message,
  records,
  string,
  uuid,
} from '../protocol/schema.ts';
import { OwnTag } from './own_tags.ts';

/* Creates topics. */

export const CreateTopicsRequest = message(
  { name: 'CreateTopicsRequest', key: 19, versions: '2-7', flexible: '5+' },
  {
    topics: array('0+', {
      name: string('0+'),
      numPartitions: int32('0+'),
      replicationFactor: int16('0+'),
      assignments: array('0+', {
        partitionIndex: int32('0+'),
        brokerIds: array('0+', 'int32'),
      }),
      configs: array('0+', {
        name: string('0+'),
        value: string('0+', { nullable: '0+' }),
      }),
    }),
    timeoutMs: int32('0+', { default: 60000 }),
    validateOnly: bool('1+', { default: false }),
    /** Odradek's own: see peers/calls/import_calls.ts. As `records`, it is sent without a copy. */
    importCall: records('5+', { nullable: '5+', default: null, ignorable: true, tag: OwnTag.importCall }),
    /** Odradek's own: see peers/calls/registry_calls.ts. */
    registryCall: bytes('5+', { nullable: '5+', default: null, ignorable: true, tag: OwnTag.registryCall }),
  },
);
export type CreateTopicsRequest = MessageOf<typeof CreateTopicsRequest>;

export const CreateTopicsResponse = message(
  { name: 'CreateTopicsResponse', key: 19, versions: '2-7', flexible: '5+' },
  {
    throttleTimeMs: int32('2+', { ignorable: true }),
    topics: array('0+', {
      name: string('0+'),
      topicId: uuid('7+', { ignorable: true }),
      errorCode: int16('0+'),
      errorMessage: string('1+', { nullable: '0+', ignorable: true }),
      topicConfigErrorCode: int16('5+', { ignorable: true, tag: 0 }),
      numPartitions: int32('5+', { default: -1, ignorable: true }),
      replicationFactor: int16('5+', { default: -1, ignorable: true }),
      configs: array(
        '5+',
        {
          name: string('5+'),
          value: string('5+', { nullable: '5+' }),
          readOnly: bool('5+'),
          configSource: int8('5+', { default: -1, ignorable: true }),
          isSensitive: bool('5+'),
        },
        { nullable: '5+', ignorable: true },
      ),
    }),
    importAnswer: bytes('5+', { nullable: '5+', default: null, ignorable: true, tag: OwnTag.importCall }),
    registryAnswer: bytes('5+', { nullable: '5+', default: null, ignorable: true, tag: OwnTag.registryCall }),
  },
);
export type CreateTopicsResponse = MessageOf<typeof CreateTopicsResponse>;

export const CreateTopics = api({
  key: 19,
  name: 'CreateTopics',
  listeners: ['broker', 'controller'],
  request: CreateTopicsRequest,
  response: CreateTopicsResponse,
});
