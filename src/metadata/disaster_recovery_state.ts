import type { NodeId } from '../model/ids.ts';
import { splitList } from '../settings/setting.ts';
import { STORAGE_KEYS, StoredSetting, TOPIC_STORAGE_KEYS } from '../settings/storage.ts';

/* The notes that `odradek cluster recover` leaves in the metadata. The controller removes each one when it is done. */

interface DisasterRecoveryState {
  /** The ids that the cluster had before its disaster recoveries. Nodes with these ids must stop. */
  readonly formerIds: readonly string[];
  /** Controllers become voters by themselves until there are this many. 0 after that. */
  readonly voterCount: number;
  /** Brokers that were lost and have not registered since. Their replicas are rebuilt without the usual delay. */
  readonly lostBrokers: readonly NodeId[];
}

/** Stored as `VOTERS;BROKER,…;ID,…`. */
export const DISASTER_RECOVERY_STATE = new StoredSetting<DisasterRecoveryState>(STORAGE_KEYS.recoveryState, {
  encode: ({ formerIds, lostBrokers, voterCount }) => [voterCount, lostBrokers, formerIds].join(';'),
  decode: text => {
    const [voters = '', brokers = '', ids = ''] = text.split(';');
    return {
      voterCount: Number(voters) || 0,
      lostBrokers: splitList(brokers).map(Number).filter(Number.isInteger) as NodeId[],
      formerIds: splitList(ids),
    };
  },
});

/** A topic's own `min.insync.replicas` before the disaster recovery lowered it to 1; 0 if it had none. */
export const FORMER_MIN_ISR = TOPIC_STORAGE_KEYS.formerMinIsr;
/** The number of replicas to which a rebuilt topic grows. */
export const WANTED_REPLICAS = TOPIC_STORAGE_KEYS.wantedReplicas;
