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
  uint16,
  uuid,
} from '../protocol/schema.ts';
import { NODE_RELEASE } from './node_release.ts';

/* Asks a voter of the quorum for its vote (KIP-595). Pre-votes since version 2 (KIP-996). */

export const VoteRequest = message(
  { name: 'VoteRequest', key: 52, versions: '0-2', flexible: '0+' },
  {
    clusterId: string('0+', { nullable: '0+', default: null }),
    voterId: int32('1+', { default: -1, ignorable: true }),
    topics: array('0+', {
      topicName: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        replicaEpoch: int32('0+'),
        replicaId: int32('0+'),
        replicaDirectoryId: uuid('1+', { ignorable: true }),
        voterDirectoryId: uuid('1+', { ignorable: true }),
        lastOffsetEpoch: int32('0+'),
        lastOffset: int64('0+'),
        preVote: bool('2+'),
      }),
    }),
    /** Sent only while the cluster uses features that older releases lack. */
    release: NODE_RELEASE,
  },
);
export type VoteRequest = MessageOf<typeof VoteRequest>;

export const VoteResponse = message(
  { name: 'VoteResponse', key: 52, versions: '0-2', flexible: '0+' },
  {
    errorCode: int16('0+'),
    topics: array('0+', {
      topicName: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        errorCode: int16('0+'),
        leaderId: int32('0+'),
        leaderEpoch: int32('0+'),
        voteGranted: bool('0+'),
      }),
    }),
    nodeEndpoints: array(
      '1+',
      {
        nodeId: int32('1+'),
        host: string('1+'),
        port: uint16('1+'),
      },
      { tag: 0 },
    ),
  },
);
export type VoteResponse = MessageOf<typeof VoteResponse>;

export const Vote = api({
  key: 52,
  name: 'Vote',
  listeners: ['controller'],
  request: VoteRequest,
  response: VoteResponse,
});
