import { MAX_GET_BYTES } from '../../model/object_store.ts';
import { isValidKey } from '../../model/store_location.ts';
import { StoreError } from './store_calls.ts';

/** Keys can come from the store's own objects, and must not lead out of its location. @throws {StoreError} */
export function checkedKey(key: string): string {
  if (!isValidKey(key)) throw new StoreError('refused', 'that is not a valid key');
  return key;
}

/** @throws {StoreError} */
export function checkDownloadSize(sizeBytes: number): void {
  if (sizeBytes > MAX_GET_BYTES) throw new StoreError('refused', `it is larger than ${MAX_GET_BYTES} bytes`);
}
