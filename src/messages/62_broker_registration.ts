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
import { OwnTag } from './own_tags.ts';

/* Registers a run of a broker with the controller. */

export const BrokerRegistrationRequest = message(
  { name: 'BrokerRegistrationRequest', key: 62, versions: '0-4', flexible: '0+' },
  {
    brokerId: int32('0+'),
    clusterId: string('0+'),
    incarnationId: uuid('0+'),
    listeners: array('0+', {
      name: string('0+'),
      host: string('0+'),
      port: uint16('0+'),
      securityProtocol: int16('0+'),
    }),
    features: array('0+', {
      name: string('0+'),
      minSupportedVersion: int16('0+'),
      maxSupportedVersion: int16('0+'),
    }),
    rack: string('0+', { nullable: '0+' }),
    isMigratingZkBroker: bool('1+', { default: false }),
    logDirs: array('2+', 'uuid', { ignorable: true }),
    previousBrokerEpoch: int64('3+', { default: -1n, ignorable: true }),
    /**
     * Odradek's own field, which Kafka ignores: the logs that have everything that the broker ever acknowledged, even
     * if it was not shut down cleanly.
     */
    wholeLogs: array(
      '0+',
      { topicId: uuid('0+'), partitions: array('0+', 'int32') },
      { tag: OwnTag.wholeLogs },
    ),
    /** Odradek's own field: the logs that may lack records. A controller of 0.3.0 compares only these with other logs. */
    shortLogs: array(
      '0+',
      { topicId: uuid('0+'), partitions: array('0+', 'int32') },
      { tag: OwnTag.shortLogs },
    ),
    /**
     * Odradek's own field: for each log directory, how far the broker had read the metadata log when records last
     * became durable there, according to the disk; -1 for never. Older releases don't send it.
     */
    lastChanges: array('0+', { directory: uuid('0+'), offset: int64('0+') }, { tag: OwnTag.lastChanges }),
    /**
     * Odradek's own field: whether the broker writes the markers that end transactions. Its absence also tells Kafka
     * from the second release.
     */
    knowsTransactions: bool('0+', { default: false, tag: OwnTag.knowsTransactions }),
    /** Odradek's own field: the machine that the broker shares with others; null if it names none. */
    machine: string('0+', { nullable: '0+', default: null, tag: OwnTag.machine }),
    /** Odradek's own field: whether the broker must not register while partitions depend on directories that it has lost. */
    refusesLoss: bool('0+', { default: false, tag: OwnTag.refusesLoss }),
    release: NODE_RELEASE,
  },
);
export type BrokerRegistrationRequest = MessageOf<typeof BrokerRegistrationRequest>;

export const BrokerRegistrationResponse = message(
  { name: 'BrokerRegistrationResponse', key: 62, versions: '0-4', flexible: '0+' },
  {
    throttleTimeMs: int32('0+'),
    errorCode: int16('0+'),
    brokerEpoch: int64('0+', { default: -1n }),
    /** Odradek's own field: the log directories whose disks were put back to an earlier state. */
    outdatedDirectories: array('0+', 'uuid', { tag: OwnTag.outdatedDirectories }),
  },
);
export type BrokerRegistrationResponse = MessageOf<typeof BrokerRegistrationResponse>;

export const BrokerRegistration = api({
  key: 62,
  name: 'BrokerRegistration',
  listeners: ['controller'],
  request: BrokerRegistrationRequest,
  response: BrokerRegistrationResponse,
});
