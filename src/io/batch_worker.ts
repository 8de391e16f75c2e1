import { parentPort } from 'node:worker_threads';
import { failed } from '../model/failure.ts';
import { UnverifiedSchemasFailure } from '../records/check_schemas.ts';
import { RecordBatch } from '../records/record_batch.ts';
import { InvalidRecordsFailure, validateRecords } from '../records/validate_records.ts';
import type { BatchRequest, BatchResponse } from './node_batch_thread.ts';

/* The thread of node_batch_thread.ts: checks the batches that it receives. */

parentPort!.on('message', ({ bytes, rules }: BatchRequest) => {
  const checked = validateRecords(new RecordBatch(Buffer.from(bytes.buffer)), rules);
  if (failed(checked)) {
    const { code, message } = checked;
    const recordErrors = checked instanceof InvalidRecordsFailure ? checked.recordErrors : undefined;
    const schemas = checked instanceof UnverifiedSchemasFailure ? checked.schemas : undefined;
    parentPort!.postMessage({ code, message, recordErrors, schemas } satisfies BatchResponse);
    return;
  }
  // Only memory that holds nothing else can be transferred to another thread.
  const { buffer } = checked;
  const own = buffer.length === buffer.buffer.byteLength ? buffer : new Uint8Array(buffer);
  parentPort!.postMessage({ bytes: own } satisfies BatchResponse, [own.buffer as ArrayBuffer]);
});
