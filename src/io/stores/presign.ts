import type { Web } from '../../model/ports.ts';

/** Loads AWS's SDK at the first call. The build finds that import only in this folder. */
export const presign: NonNullable<Web['presign']> = async request =>
  (await import('./s3_client.ts')).presign(request);
