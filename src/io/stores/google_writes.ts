/*
 * Conditional writes for Google Cloud Storage. It ignores If-None-Match on a write, and has x-goog-if-generation-match
 * instead. It refuses that header beside those of AWS's signature, so such a write gets Google's signature, from the same
 * keys: https://cloud.google.com/storage/docs/authentication/signatures
 */
import { createHash, createHmac } from 'node:crypto';
import type { S3Client } from '@aws-sdk/client-s3';

const ALGORITHM = 'GOOG4-HMAC-SHA256';

interface GoogleRequest {
  readonly method: string;
  /** The path as it is sent, with its escapes. The request has no query. */
  readonly path: string;
  /** The names are in lower case. */
  readonly headers: Record<string, string>;
}

interface HmacKey {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

/** Translates the client's conditional writes. Other calls stay as they are. */
export function translateConditionalWrites(client: S3Client): void {
  client.middlewareStack.add(
    next => async call => {
      const request = call.request as GoogleRequest;
      if (request.headers['if-none-match'] !== '*') return await next(call);
      const headers = googleHeaders(request.headers);
      const { method, path } = request;
      headers.authorization = googleAuthorization(
        { method, path, headers },
        await client.config.credentials(),
      );
      return await next({ ...call, request: { ...request, headers, query: {} } });
    },
    // This step follows the SDK's signature in each attempt, which has the body's hash and the store's time.
    { step: 'deserialize' },
  );
}

function googleHeaders(signed: Record<string, string>): Record<string, string> {
  const others = Object.entries(signed).filter(([name]) => !/^(x-amz|amz-|if-none-match$)/i.test(name));
  return {
    ...Object.fromEntries(others),
    'x-goog-content-sha256': signed['x-amz-content-sha256']!,
    'x-goog-date': signed['x-amz-date']!,
    // Generation 0 stands for an object that does not exist.
    'x-goog-if-generation-match': '0',
  };
}

/** The header Authorization for a request that has x-goog-date and x-goog-content-sha256. */
export function googleAuthorization({ headers, method, path }: GoogleRequest, key: HmacKey): string {
  const names = Object.keys(headers)
    .filter(name => /^(content-type$|host$|x-goog-)/.test(name))
    .sort();
  const lines = names.map(name => `${name}:${headers[name]}`);
  const canonical = [method, path, '', ...lines, '', names.join(';'), headers['x-goog-content-sha256']].join(
    '\n',
  );
  const time = headers['x-goog-date']!;
  const scope = [time.slice(0, 8), 'auto', 'storage', 'goog4_request'];
  const text = [ALGORITHM, time, scope.join('/'), createHash('sha256').update(canonical).digest('hex')].join(
    '\n',
  );
  const signature = [...scope, text].reduce<Buffer>(
    (secret, part) => createHmac('sha256', secret).update(part).digest(),
    Buffer.from(`GOOG4${key.secretAccessKey}`),
  );
  const credential = [key.accessKeyId, ...scope].join('/');
  return `${ALGORITHM} Credential=${credential}, SignedHeaders=${names.join(';')}, Signature=${signature.toString('hex')}`;
}
