import { BackupStore } from '../../backup/format/backup_store.ts';
import { NodeClock } from '../../io/node_clock.ts';
import { NODE_STORES } from '../../io/stores/node_stores.ts';
import { failed } from '../../model/failure.ts';
import { parseStoreUrl } from '../../model/store_location.ts';
import { Misuse } from '../exit_codes.ts';

/** Opens the backup at a URL for the time of `use`. */
export async function withBackup<Result>(
  url: string,
  use: (store: BackupStore) => Promise<Result>,
): Promise<Result | Misuse> {
  const location = parseStoreUrl(url);
  if (failed(location)) return new Misuse(location.message);
  const objects = NODE_STORES.open(location);
  try {
    return await use(new BackupStore(objects, new NodeClock()));
  } finally {
    objects.close();
  }
}
