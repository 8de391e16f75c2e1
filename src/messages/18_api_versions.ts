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
  struct,
  uuid,
} from '../protocol/schema.ts';
import { OwnTag } from './own_tags.ts';

/* Lists the APIs and versions that a node serves (KIP-35), and its features (KIP-584). */

export const ApiVersionsRequest = message(
  { name: 'ApiVersionsRequest', key: 18, versions: '0-5', flexible: '3+' },
  {
    clientSoftwareName: string('3+', { ignorable: true }),
    clientSoftwareVersion: string('3+', { ignorable: true }),
    clusterId: string('5+', { nullable: '5+', default: null, ignorable: true }),
    nodeId: int32('5+', { default: -1, ignorable: true }),
    /** Odradek's own field: a node asks which process answers. */
    asksForProcess: bool('3+', { default: false, ignorable: true, tag: OwnTag.process }),
    /** Odradek's own field: a node compares its clock. */
    asksForTime: bool('3+', { default: false, ignorable: true, tag: OwnTag.time }),
    /** Odradek's own field: a broker asks the active controller how far it has to read the metadata log. */
    asksForHighWatermark: bool('3+', { default: false, ignorable: true, tag: OwnTag.committed }),
  },
);
export type ApiVersionsRequest = MessageOf<typeof ApiVersionsRequest>;

export const ApiVersionsResponse = message(
  { name: 'ApiVersionsResponse', key: 18, versions: '0-5', flexible: '3+' },
  {
    errorCode: int16('0+'),
    apiKeys: array('0+', {
      apiKey: int16('0+'),
      minVersion: int16('0+'),
      maxVersion: int16('0+'),
    }),
    throttleTimeMs: int32('1+', { ignorable: true }),
    supportedFeatures: array(
      '3+',
      {
        name: string('3+'),
        minVersion: int16('3+'),
        maxVersion: int16('3+'),
      },
      { ignorable: true, tag: 0 },
    ),
    finalizedFeaturesEpoch: int64('3+', { default: -1n, ignorable: true, tag: 1 }),
    finalizedFeatures: array(
      '3+',
      {
        name: string('3+'),
        maxVersionLevel: int16('3+'),
        minVersionLevel: int16('3+'),
      },
      { ignorable: true, tag: 2 },
    ),
    zkMigrationReady: bool('3+', { default: false, ignorable: true, tag: 3 }),
    /** Odradek's own field: the process that answers, if the request asks for it. */
    process: struct(
      '3+',
      {
        nodeId: int32('3+', { default: -1 }),
        /** Empty until the node belongs to a cluster. */
        clusterId: string('3+'),
        /** New after each start. */
        incarnationId: uuid('3+'),
        /** The ids that the cluster had before disaster recoveries. */
        formerClusterIds: array('3+', 'string', { ignorable: true, tag: OwnTag.formerIds }),
      },
      { ignorable: true, tag: OwnTag.process },
    ),
    /** Odradek's own field: the wall clock of the machine, if the request asks for it. */
    machineTimeMs: int64('3+', { default: -1n, ignorable: true, tag: OwnTag.time }),
    /** Odradek's own field: the high watermark of the metadata log, if the request asks for it. */
    highWatermark: int64('3+', { default: -1n, ignorable: true, tag: OwnTag.committed }),
  },
);
export type ApiVersionsResponse = MessageOf<typeof ApiVersionsResponse>;

export const ApiVersions = api({
  key: 18,
  name: 'ApiVersions',
  listeners: ['broker', 'controller'],
  request: ApiVersionsRequest,
  response: ApiVersionsResponse,
});
