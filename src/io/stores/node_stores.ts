import type { ObjectStores } from '../../model/object_store.ts';
import { FolderStore } from './folder_store.ts';
import { S3Store } from './s3_store.ts';

export const NODE_STORES: ObjectStores = {
  open: location => (location.kind === 's3' ? new S3Store(location) : new FolderStore(location)),
};
