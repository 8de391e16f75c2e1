import path from 'node:path';
import { Worker } from 'node:worker_threads';
import { type ErrorCode, Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import type { BatchThread } from '../records/batch_thread.ts';
import { type Unverified, UnverifiedSchemasFailure } from '../records/check_schemas.ts';
import { RecordBatch } from '../records/record_batch.ts';
import { InvalidRecordsFailure, type RecordError, type RecordRules } from '../records/validate_records.ts';

/** A request to the thread, with a batch in memory of its own. */
export interface BatchRequest {
  readonly bytes: Uint8Array;
  readonly rules: RecordRules;
}

/** The thread's response: the batch as it is to be stored, or the fields of a failure. */
export type BatchResponse =
  | { readonly bytes: Uint8Array }
  | {
      readonly code: ErrorCode;
      readonly message: string;
      readonly recordErrors: readonly RecordError[] | undefined;
      readonly schemas: readonly Unverified[] | undefined;
    };

/** The thread's program in the built package, next to the chunk that contains this file. */
const PROGRAM = path.join(import.meta.dirname, 'batch_worker.js');
/** The thread ends after this time without work. Until then it occupies as much memory as its largest batch. */
const IDLE_MS = 30_000;
/** The limit for the thread's objects. The bytes of batches are not part of it. */
const MAX_HEAP_MB = 512;

interface Waiting {
  readonly batch: RecordBatch;
  readonly rules: RecordRules;
  readonly resolve: (result: RecordBatch | Failure) => void;
}

/** Checks large batches on a thread, which starts with the first of them. */
export class NodeBatchThread implements BatchThread {
  readonly #program: URL | string;
  readonly #waiting: Waiting[] = [];
  /** The batch that the thread is checking. */
  #current: Waiting | undefined;
  #worker: Worker | undefined;
  #idleTimer: NodeJS.Timeout | undefined;

  /** @param program by default, that of the built package */
  constructor(program: URL | string = PROGRAM) {
    this.#program = program;
  }

  validate(batch: RecordBatch, rules: RecordRules): Promise<RecordBatch | Failure> {
    return new Promise(resolve => {
      this.#waiting.push({ batch, rules, resolve });
      if (this.#current === undefined) this.#next();
    });
  }

  #next(): void {
    clearTimeout(this.#idleTimer);
    this.#current = this.#waiting.shift();
    if (this.#current === undefined) {
      // An idle thread does not keep the process running.
      this.#worker?.unref();
      this.#idleTimer = setTimeout(() => this.#end(), IDLE_MS).unref();
      return;
    }
    this.#worker ??= this.#begin();
    this.#worker.ref();
    const bytes = new Uint8Array(this.#current.batch.buffer);
    const request: BatchRequest = { bytes, rules: this.#current.rules };
    this.#worker.postMessage(request, [bytes.buffer]);
  }

  #begin(): Worker {
    const worker = new Worker(this.#program, { resourceLimits: { maxOldGenerationSizeMb: MAX_HEAP_MB } });
    worker.on('message', (response: BatchResponse) => this.#complete(resultOf(response)));
    const lost = (reason: string) => {
      if (this.#worker !== worker) return;
      this.#worker = undefined;
      this.#complete(
        new Failure(
          Errors.UNKNOWN_SERVER_ERROR,
          `The thread that checks large batches ended (${reason}). Send smaller batches.`,
        ),
      );
    };
    worker.on('error', error => lost(error.message));
    worker.on('exit', code => lost(`exit code ${code}`));
    return worker;
  }

  #complete(result: RecordBatch | Failure): void {
    this.#current?.resolve(result);
    this.#next();
  }

  #end(): void {
    const worker = this.#worker;
    this.#worker = undefined;
    void worker?.terminate();
  }
}

function resultOf(response: BatchResponse): RecordBatch | Failure {
  if ('bytes' in response) {
    const { buffer, byteOffset, byteLength } = response.bytes;
    return new RecordBatch(Buffer.from(buffer, byteOffset, byteLength));
  }
  const { code, message, recordErrors, schemas } = response;
  if (schemas !== undefined) return new UnverifiedSchemasFailure(schemas);
  return recordErrors === undefined
    ? new Failure(code, message)
    : new InvalidRecordsFailure(code, message, recordErrors);
}
