import {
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
} from '../../protocol/schema.ts';
import { NODE_RELEASE } from '../node_release.ts';
import { OwnTag } from '../own_tags.ts';

/* A broker registered. */

export const RegisterBrokerRecord = message(
  { name: 'RegisterBrokerRecord', key: 0, versions: '0-4', flexible: '0+' },
  {
    brokerId: int32('0+'),
    isMigratingZkBroker: bool('2+', { default: false }),
    incarnationId: uuid('0+'),
    brokerEpoch: int64('0+'),
    endPoints: array('0+', {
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
    fenced: bool('0+', { default: true }),
    inControlledShutdown: bool('1+', { default: false }),
    logDirs: array('3+', 'uuid', { tag: 0 }),
    cordonedLogDirs: array('4+', 'uuid', { nullable: '4+', default: null, tag: 1 }),
    /**
     * Odradek's own field, which Kafka ignores: how far the broker had read the metadata log when its directories last
     * changed.
     */
    lastChanges: array('0+', { directory: uuid('0+'), offset: int64('0+') }, { tag: OwnTag.lastChanges }),
    /**
     * Odradek's own field: the broker runs the first release, which does not write the markers that end transactions.
     */
    lacksTransactions: bool('0+', { default: false, tag: OwnTag.lacksTransactions }),
    /** Odradek's own field: the machine that the broker shares with others; null if it names none. */
    machine: string('0+', { nullable: '0+', default: null, tag: OwnTag.machine }),
    release: NODE_RELEASE,
  },
);
export type RegisterBrokerRecord = MessageOf<typeof RegisterBrokerRecord>;
