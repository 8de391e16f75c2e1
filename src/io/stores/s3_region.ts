import type { S3Client } from '@aws-sdk/client-s3';

/** The statuses with which S3 answers a request for the wrong region. */
const MISDIRECTED_STATUSES = [301, 307, 400];

interface S3Error {
  readonly $response?: { readonly statusCode: number; readonly headers: Record<string, string> };
  /** An element of AuthorizationHeaderMalformed. */
  readonly Region?: unknown;
}

/**
 * The region of one bucket: the configured one, until the store names another. The SDK's own `followRegionRedirects`
 * forgets it after each call.
 */
export class BucketRegion {
  #name: string;

  constructor(configured: string) {
    this.#name = configured;
  }

  get name(): string {
    return this.#name;
  }

  /** Repeats a misdirected call of this client once. The client must ask for {@link name} at each call. */
  learnFrom(client: S3Client): void {
    client.middlewareStack.add(
      next => async call => {
        const tried = this.#name;
        try {
          return await next(call);
        } catch (error) {
          const named = regionNamedIn(error as S3Error);
          if (named === undefined || named === tried) throw error;
          this.#name = named;
          return await next(call);
        }
      },
      { step: 'initialize' },
    );
  }
}

function regionNamedIn({ $response, Region }: S3Error): string | undefined {
  if ($response === undefined || !MISDIRECTED_STATUSES.includes($response.statusCode)) return undefined;
  const name = $response.headers['x-amz-bucket-region'] ?? Region;
  // The region becomes part of a host name.
  return typeof name === 'string' && /^[a-z\d][a-z\d-]{0,61}[a-z\d]$/i.test(name) ? name : undefined;
}
