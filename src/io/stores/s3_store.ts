import type { Readable } from 'node:stream';
import type { CompletedPart, GetObjectCommandOutput, S3Client } from '@aws-sdk/client-s3';
import { type Failure, failed } from '../../model/failure.ts';
import {
  type ByteRange,
  MAX_KEYS_PER_CALL,
  type ObjectPage,
  type ObjectStore,
  type S3Location,
  type StoreFailure,
} from '../../model/object_store.ts';
import { describeLocation } from '../../model/store_location.ts';
import { explainS3Error, httpStatusOf } from './s3_errors.ts';
import { type StoreCall, StoreCalls, StoreError } from './store_calls.ts';
import { checkDownloadSize, checkedKey } from './store_limits.ts';

/** The size of every part of an upload but the last: some stores require equal parts. S3 takes 10,000 of them. */
const PART_BYTES = 8 * 1024 * 1024;

interface Sdk {
  readonly client: S3Client;
  readonly s3: typeof import('./s3_client.ts');
}

interface Request extends Sdk {
  readonly allow: StoreCall['allow'];
  readonly options: { readonly abortSignal: AbortSignal };
}

/** A prefix in a bucket of S3, or of a compatible store. The SDK retries a request twice within the call's time. */
export class S3Store implements ObjectStore {
  readonly url: string;
  readonly #location: S3Location;
  readonly #calls: StoreCalls;
  #sdk: Promise<Sdk> | undefined;
  /** False once the store has said that it lacks DeleteObjects. */
  #deletesMany = true;
  /** The proxy of the latest request, for messages. */
  #proxy: string | undefined;

  constructor(location: S3Location, timeoutMs?: number) {
    this.url = describeLocation(location);
    this.#location = location;
    this.#calls = new StoreCalls(explainS3Error, timeoutMs);
  }

  put(key: string, bytes: Uint8Array, { ifAbsent = false } = {}): Promise<StoreFailure | undefined> {
    return this.#run('write', key, async ({ allow, client, options, s3 }) => {
      allow(bytes.length);
      const input = { ...this.#target(key), Body: bytes, IfNoneMatch: ifAbsent ? '*' : undefined };
      const answer = await client.send(new s3.PutObjectCommand(input), options).catch(error => {
        throw ifAbsent && httpStatusOf(error) === 501 ? noConditionalWrites() : error;
      });
      return confirmed(answer);
    });
  }

  async upload(key: string, chunks: AsyncIterable<Uint8Array | Failure>): Promise<Failure | undefined> {
    const Parts: CompletedPart[] = [];
    /** The id of the upload while it is unfinished. */
    let UploadId: string | undefined;
    try {
      for await (const Body of inParts(chunks)) {
        if (failed(Body)) return Body;
        if (Parts.length === 0 && Body.length < PART_BYTES) return await this.put(key, Body);
        if (Body.length === 0) break;
        const sent = await this.#run('write', key, async ({ allow, client, options, s3 }) => {
          const target = this.#target(key);
          UploadId ??= (await client.send(new s3.CreateMultipartUploadCommand(target), options)).UploadId;
          allow(Body.length);
          const PartNumber = Parts.length + 1;
          const command = new s3.UploadPartCommand({ ...target, UploadId, PartNumber, Body });
          return { PartNumber, ETag: (await client.send(command, options)).ETag };
        });
        if (failed(sent)) return sent;
        Parts.push(sent);
      }
      const failure = await this.#run('write', key, async ({ allow, client, options, s3 }) => {
        // Some stores copy the parts now.
        allow((Parts.length * PART_BYTES) / 100);
        const input = { ...this.#target(key), UploadId, MultipartUpload: { Parts } };
        return confirmed(await client.send(new s3.CompleteMultipartUploadCommand(input), options));
      });
      if (failure === undefined) UploadId = undefined;
      return failure;
    } finally {
      if (UploadId !== undefined) {
        await this.#run('cancel the upload of', key, ({ client, options, s3 }) =>
          client.send(new s3.AbortMultipartUploadCommand({ ...this.#target(key), UploadId }), options),
        );
      }
    }
  }

  get(key: string, range?: ByteRange): Promise<Buffer | StoreFailure> {
    return this.#run('read', key, async request => {
      try {
        return await this.#read(key, range, request);
      } catch (error) {
        // S3 denies the read of a missing key unless the caller may list the whole bucket.
        if ((error as Error).name !== 'AccessDenied') throw error;
        const page = await this.#listPage(key, '', request).catch(listError => {
          const isPassing =
            !(listError instanceof StoreError) && explainS3Error(listError).kind === 'unavailable';
          throw isPassing ? listError : error;
        });
        if (page.next === undefined && page.objects.every(object => object.key !== key))
          throw new StoreError('missing', 'it does not exist');
        // The object may have been written since the denial.
        return await this.#read(key, range, request);
      }
    });
  }

  list(prefix: string, after = ''): Promise<ObjectPage | StoreFailure> {
    return this.#run('list', prefix, request => this.#listPage(prefix, after, request));
  }

  async delete(keys: readonly string[]): Promise<StoreFailure | undefined> {
    for (let at = 0; at < keys.length; at += MAX_KEYS_PER_CALL) {
      const page = keys.slice(at, at + MAX_KEYS_PER_CALL);
      const result = await this.#run('delete', page[0] ?? '', request => this.#deletePage(page, request));
      if (failed(result)) return result;
    }
    return undefined;
  }

  close(): void {
    this.#calls.close();
    this.#sdk?.then(({ client }) => client.destroy()).catch(() => {});
  }

  async #read(
    key: string,
    range: ByteRange | undefined,
    { allow, client, options, s3 }: Request,
  ): Promise<Buffer> {
    const Range = range && `bytes=${range.position}-${range.position + range.length - 1}`;
    try {
      const answer = await client.send(new s3.GetObjectCommand({ ...this.#target(key), Range }), options);
      return await download(answer, range, allow);
    } catch (error) {
      if (range !== undefined && httpStatusOf(error) === 416) return Buffer.alloc(0);
      throw error;
    }
  }

  async #listPage(prefix: string, after: string, { client, options, s3 }: Request): Promise<ObjectPage> {
    const { bucket: Bucket, prefix: root } = this.#location;
    const StartAfter = after === '' ? undefined : root + after;
    // SeaweedFS omits keys if the prefix ends inside a name and `after` lies in a folder of that name.
    const wanted = root + prefix;
    const Prefix = after.includes('/', prefix.length) ? wanted.slice(0, wanted.lastIndexOf('/') + 1) : wanted;
    const input = { Bucket, Prefix, StartAfter, MaxKeys: MAX_KEYS_PER_CALL };
    // A page can be empty although more follow, when a versioned bucket has many deleted objects.
    for (let ContinuationToken: string | undefined; ; ) {
      const page = await client.send(new s3.ListObjectsV2Command({ ...input, ContinuationToken }), options);
      if (page.IsTruncated === undefined) throw notS3();
      const { Contents = [] } = page;
      const isPast = Contents.some(({ Key = '' }) => Key > wanted && !Key.startsWith(wanted));
      const objects = Contents.filter(({ Key }) => Key?.startsWith(wanted))
        .map(({ Key = '', LastModified, Size = 0 }) => ({
          key: Key.slice(root.length),
          sizeBytes: Size,
          modifiedMs: LastModified?.getTime() ?? Number.MAX_SAFE_INTEGER,
        }))
        // Consoles create an empty object for a folder.
        .filter(({ key }) => key !== '' && key !== after && !key.endsWith('/'));
      if (!page.IsTruncated || isPast) return { objects, next: undefined };
      if (objects.length > 0) return { objects, next: objects.at(-1)?.key };
      ContinuationToken = page.NextContinuationToken;
      if (ContinuationToken === undefined) throw notS3();
    }
  }

  async #deletePage(keys: readonly string[], { allow, client, options, s3 }: Request): Promise<void> {
    const targets = keys.map(key => this.#target(key));
    if (this.#deletesMany) {
      const Delete = { Objects: targets.map(({ Key }) => ({ Key })), Quiet: true };
      try {
        const command = new s3.DeleteObjectsCommand({ Bucket: this.#location.bucket, Delete });
        const problem = (await client.send(command, options)).Errors?.find(
          ({ Code }) => Code !== 'NoSuchKey',
        );
        if (problem === undefined) return;
        throw Object.assign(new Error(`${problem.Key}: ${problem.Message}`), { name: problem.Code });
      } catch (error) {
        // Google Cloud Storage has answered with the second.
        if (!['NotImplemented', 'InvalidArgument'].includes((error as Error).name)) throw error;
        this.#deletesMany = false;
      }
    }
    for (const target of targets) {
      allow(0);
      await client.send(new s3.DeleteObjectCommand(target), options).catch(error => {
        if (error.name !== 'NoSuchKey') throw error;
      });
    }
  }

  #target(key: string): { Bucket: string; Key: string } {
    return { Bucket: this.#location.bucket, Key: this.#location.prefix + checkedKey(key) };
  }

  #run<T>(verb: string, key: string, work: (request: Request) => Promise<T>): Promise<T | StoreFailure> {
    const { bucket, prefix } = this.#location;
    const action = () =>
      `${verb} s3://${bucket}/${prefix}${key}${this.#proxy === undefined ? '' : ` through the proxy ${this.#proxy}`}`;
    return this.#calls.run(action, async ({ allow, signal }) => {
      this.#sdk ??= import('./s3_client.ts').then(async s3 => ({
        s3,
        client: await s3.createClient(this.#location, proxy => {
          this.#proxy = proxy;
        }),
      }));
      const { client, s3 } = await this.#sdk;
      return work({ client, s3, allow, options: { abortSignal: signal } });
    });
  }
}

/** A proxy's own page can have the status 200, but stores nothing. */
function confirmed({ ETag }: { readonly ETag?: string | undefined }): undefined {
  if (ETag === undefined) throw notS3();
  return undefined;
}

function noConditionalWrites(): StoreError {
  return new StoreError(
    'refused',
    'HTTP 501: the store has no conditional writes (If-None-Match), which keep two writers of a backup apart. ' +
      'Back up to another store, or to a folder',
  );
}

function notS3(): StoreError {
  return new StoreError('refused', 'the answer is not that of an S3 server. Check the endpoint');
}

async function download(
  { Body, ContentLength, ContentRange }: GetObjectCommandOutput,
  range: ByteRange | undefined,
  allow: StoreCall['allow'],
): Promise<Buffer> {
  const body = Body as Readable;
  const wrongRange = () => new StoreError('refused', 'the store does not return the requested range');
  try {
    const position = Number(/^bytes (\d+)-/.exec(ContentRange ?? '')?.[1] ?? 0);
    if (position !== (range?.position ?? 0) && ContentLength !== 0) throw wrongRange();
    checkDownloadSize(ContentLength ?? 0);
    allow(ContentLength ?? range?.length ?? 0);
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    for await (const chunk of body) {
      sizeBytes += chunk.length;
      if (range !== undefined && sizeBytes > range.length) throw wrongRange();
      checkDownloadSize(sizeBytes);
      chunks.push(chunk);
    }
    return Buffer.concat(chunks, sizeBytes);
  } finally {
    body.destroy();
  }
}

/** Splits chunks into full parts, and a last one that is smaller or empty. */
async function* inParts(chunks: AsyncIterable<Uint8Array | Failure>): AsyncGenerator<Buffer | Failure> {
  let pending: Uint8Array[] = [];
  let room = PART_BYTES;
  for await (let chunk of chunks) {
    if (failed(chunk)) return yield chunk;
    while (chunk.length >= room) {
      const part = Buffer.concat([...pending, chunk.subarray(0, room)]);
      chunk = chunk.subarray(room);
      pending = [];
      room = PART_BYTES;
      yield part;
    }
    pending.push(chunk);
    room -= chunk.length;
  }
  yield Buffer.concat(pending);
}
