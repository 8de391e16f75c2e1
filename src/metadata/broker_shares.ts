import type { NodeId } from '../model/ids.ts';
import { splitList } from '../settings/setting.ts';
import { STORAGE_KEYS, StoredSetting } from '../settings/storage.ts';

/**
 * - `owed`: the broker has joined, or its replicas were rebuilt elsewhere. The controller gives it its share.
 * - `drained`: an operator has moved all its replicas away. It gets none for balance until it restarts.
 */
export type Share = 'owed' | 'drained';

/** So many fit into one setting. */
const MAX_SHARES = 1_500;

/** Most brokers have no entry. The active controller writes it (`controller/healing/share_changes.ts`). */
export const BROKER_SHARES = new StoredSetting<ReadonlyMap<NodeId, Share>>(STORAGE_KEYS.brokerShares, {
  encode: shares =>
    [...shares]
      .slice(-MAX_SHARES)
      .map(entry => entry.join(':'))
      .join(','),
  decode: text =>
    new Map(
      splitList(text).flatMap(entry => {
        const [, id, share] = /^(\d{1,10}):(owed|drained)$/.exec(entry) ?? [];
        return id === undefined ? [] : [[Number(id) as NodeId, share as Share] as const];
      }),
    ),
});
