import {
  array,
  bytes,
  int8,
  int16,
  int32,
  int64,
  type MessageInput,
  type MessageOf,
  message,
  records,
  string,
  uuid,
} from '../../protocol/schema.ts';

/* The messages of the calls in `peers/calls/import_calls.ts`. */

export const ImportRequest = message(
  { name: 'ImportRequest', versions: '0', flexible: '0+' },
  {
    operation: string('0+'),
    owner: string('0+', { default: '' }),
    records: records('0+', { ignorable: true }),
    topic: string('0+', { tag: 0 }),
    topicId: uuid('0+', { tag: 1 }),
    partitionCount: int32('0+', { tag: 2 }),
    replicationFactor: int16('0+', { tag: 3 }),
    configs: array('0+', { name: string('0+'), value: string('0+') }, { tag: 4 }),
    sourceEpoch: int32('0+', { tag: 5, default: -1 }),
    sourceProducerId: int64('0+', { tag: 6, default: -1n }),
    indexes: array('0+', 'int32', { tag: 7 }),
    index: int32('0+', { tag: 8 }),
    fromOffset: int64('0+', { tag: 9 }),
    /** Set in the last append to a partition. */
    endOffset: int64('0+', { tag: 10 }),
    logStartOffset: int64('0+', { tag: 11 }),
    /** Stored SCRAM credentials. AlterUserScramCredentials takes only salted passwords, which no cluster keeps. */
    users: array(
      '0+',
      {
        name: string('0+'),
        mechanism: int8('0+'),
        salt: bytes('0+'),
        storedKey: bytes('0+'),
        serverKey: bytes('0+'),
        iterations: int32('0+'),
      },
      { tag: 12 },
    ),
    /** The names in `configs` that the source's topic inherited. It gets those that it would not inherit here. */
    inherited: array('0+', 'string', { tag: 13 }),
  },
);
export type ImportRequest = MessageOf<typeof ImportRequest>;

export const ImportResponse = message(
  { name: 'ImportResponse', versions: '0', flexible: '0+' },
  {
    errorCode: int16('0+', { tag: 0 }),
    errorMessage: string('0+', { tag: 1 }),
    /** The offset below which the log is committed after an append. */
    endOffset: int64('0+', { tag: 2 }),
    statuses: array('0+', { topic: string('0+'), owner: string('0+'), state: string('0+') }, { tag: 3 }),
  },
);
export type ImportResponse = MessageOf<typeof ImportResponse>;
export type ImportAnswer = MessageInput<typeof ImportResponse>;
