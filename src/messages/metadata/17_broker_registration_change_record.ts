import { array, int8, int32, int64, type MessageOf, message, string, uuid } from '../../protocol/schema.ts';
import { NODE_RELEASE } from '../node_release.ts';
import { OwnTag } from '../own_tags.ts';

/* A broker was fenced or unfenced, shuts down, or has other log directories. */

export const BrokerRegistrationChangeRecord = message(
  { name: 'BrokerRegistrationChangeRecord', key: 17, versions: '0-3', flexible: '0+' },
  {
    brokerId: int32('0+'),
    brokerEpoch: int64('0+'),
    fenced: int8('0+', { tag: 0 }),
    inControlledShutdown: int8('1+', { tag: 1 }),
    logDirs: array('2+', 'uuid', { tag: 2 }),
    cordonedLogDirs: array('3+', 'uuid', { nullable: '3+', default: null, tag: 3 }),
    /**
     * Odradek's own field, which Kafka ignores: how far the broker had read the metadata log when its directories last
     * changed.
     */
    lastChanges: array('0+', { directory: uuid('0+'), offset: int64('0+') }, { tag: OwnTag.lastChanges }),
    /** Odradek's own field: the machine of the broker, if the registration lacks it; else null. */
    machine: string('0+', { nullable: '0+', default: null, tag: OwnTag.machine }),
    release: NODE_RELEASE,
  },
);
export type BrokerRegistrationChangeRecord = MessageOf<typeof BrokerRegistrationChangeRecord>;
