/* A bucket in memory on loopback. A test's rule gives it the manners of one provider, or of one policy. */
import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo, Server } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import { S3Store } from '../../src/io/stores/s3_store.ts';
import type { S3Location } from '../../src/model/object_store.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { checkStore } from '../../src/store/check_store.ts';

process.env.AWS_EC2_METADATA_DISABLED = 'true';

export interface BucketRequest {
  readonly method: string;
  readonly url: URL;
  /** Empty for a request to the bucket itself. */
  readonly key: string;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: Buffer;
}

export type Answer = readonly [status: number, body?: string | Buffer, headers?: http.OutgoingHttpHeaders];
type Rule = (request: BucketRequest, bucket: MockBucket) => Answer | undefined;

export function s3Error(status: number, code: string, message = 'No.'): Answer {
  return [status, `<Error><Code>${code}</Code><Message>${message}</Message></Error>`];
}

export const check = (store: S3Store, conditionalPut = true) =>
  checkStore(store, new SeededRandom(1), { conditionalPut });

/** @returns the port */
export async function listen(t: TestContext, server: Server & Pick<http.Server, 'closeAllConnections'>) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

export function openStore(t: TestContext, location: Partial<S3Location>, timeoutMs?: number): S3Store {
  const credentials = { accessKeyId: 'dummy', secretAccessKey: 'dummy' };
  const store = new S3Store(
    { kind: 's3', bucket: 'bucket', prefix: 'p/', region: 'us-east-1', credentials, ...location },
    timeoutMs,
  );
  t.after(() => store.close());
  return store;
}

export class MockBucket {
  readonly objects = new Map<string, Buffer>();
  readonly requests: (BucketRequest & { readonly status: number })[] = [];
  readonly #rule: Rule;

  /** @param rule may answer in the bucket's place */
  constructor(rule: Rule = () => undefined) {
    this.#rule = rule;
  }

  readonly serve: http.RequestListener = async (incoming, response) => {
    const { headers, method = '' } = incoming;
    const url = new URL(incoming.url ?? '', `http://${headers.host}`);
    const key = decodeURIComponent(url.pathname).slice('/bucket/'.length);
    const request = { method, url, key, headers, body: await buffer(incoming) };
    const [status, body, answerHeaders] = this.#rule(request, this) ?? this.answer(request);
    this.requests.push({ ...request, status });
    response.writeHead(status, answerHeaders).end(body);
  };

  async open(t: TestContext, location: Partial<S3Location> = {}): Promise<S3Store> {
    const port = await listen(t, http.createServer(this.serve));
    return openStore(t, { endpoint: `http://127.0.0.1:${port}`, ...location });
  }

  answer({ body, headers, key, method, url }: BucketRequest): Answer {
    if (method === 'PUT') {
      if (headers['if-none-match'] === '*' && this.objects.has(key))
        return s3Error(412, 'PreconditionFailed');
      this.objects.set(key, body);
      return [200, '', { etag: '"1"' }];
    }
    if (method === 'POST') {
      for (const [, name] of String(body).matchAll(/<Key>(.*?)<\/Key>/g)) this.objects.delete(name!);
      return [200, '<DeleteResult/>'];
    }
    if (key === '') return this.#list(url.searchParams);
    const bytes = this.objects.get(key);
    if (bytes === undefined) return s3Error(404, 'NoSuchKey');
    const [first, last] = headers.range?.match(/\d+/g)?.map(Number) ?? [];
    if (last === undefined) return [200, bytes];
    return [206, bytes.subarray(first, last + 1), { 'content-range': `bytes ${first}-${last}/*` }];
  }

  #list(query: URLSearchParams): Answer {
    const contents = [...this.objects.keys()]
      .filter(key => key.startsWith(query.get('prefix') ?? '') && key > (query.get('start-after') ?? ''))
      .sort()
      .map(key => `<Contents><Key>${key}</Key></Contents>`);
    return [200, `<ListBucketResult><IsTruncated>false</IsTruncated>${contents.join('')}</ListBucketResult>`];
  }
}
