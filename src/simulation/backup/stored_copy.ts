import { BackupStore } from '../../backup/format/backup_store.ts';
import { orThrow } from '../../model/failure.ts';
import type { Clock, Random } from '../../model/ports.ts';
import { parseStoreUrl } from '../../model/store_location.ts';
import { SimulatedStore, type StoreFaults } from '../store/simulated_store.ts';

export const BACKUP_URL = 's3://bucket/backup';

/** The backup in a store, as it would be if all machines were lost now. */
export function copyOfBackup(
  { objects }: SimulatedStore,
  {
    clock,
    faults = {},
    random,
  }: { readonly clock: Clock; readonly random: Random; readonly faults?: StoreFaults },
): BackupStore {
  const copy = new SimulatedStore(clock, random);
  for (const [url, object] of objects) copy.objects.set(url, object);
  copy.faults = faults;
  return new BackupStore(copy.portFor(clock).open(orThrow(parseStoreUrl(BACKUP_URL))), clock);
}
