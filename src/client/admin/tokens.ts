import { CreateDelegationToken } from '../../messages/38_create_delegation_token.ts';
import { RenewDelegationToken } from '../../messages/39_renew_delegation_token.ts';
import { ExpireDelegationToken } from '../../messages/40_expire_delegation_token.ts';
import { DescribeDelegationToken } from '../../messages/41_describe_delegation_token.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { partsOfPrincipal } from '../../model/principal.ts';
import type { ClusterClient } from '../cluster_client.ts';
import { answeredFailure } from './answers.ts';

/** A delegation token (KIP-48): a login for the programs of its owner. */
export interface ListedToken {
  readonly tokenId: string;
  /** The password of the token, when it is written as base64. */
  readonly hmac: Buffer;
  /** `User:alice`. */
  readonly owner: string;
  readonly renewers: readonly string[];
  /** Wall-clock milliseconds. */
  readonly expiryMs: bigint;
  /** The time after which the token can't be renewed. */
  readonly maxMs: bigint;
}

interface NewToken {
  /** Undefined for the user of the client. */
  readonly owner: string | undefined;
  readonly renewers: readonly string[];
  /** -1 for the longest life that the cluster allows. */
  readonly maxLifetimeMs: number;
}

/** Stands for the period of `delegation.token.expiry.time.ms`, and for the end of a token. */
const DEFAULT_PERIOD = -1n;

const principalOf = (principal: string) => {
  const [principalType, principalName] = partsOfPrincipal(principal);
  return { principalType, principalName };
};

export async function createToken(
  client: ClusterClient,
  { maxLifetimeMs, owner, renewers }: NewToken,
): Promise<ListedToken | Failure> {
  const ofOwner = owner === undefined ? undefined : principalOf(owner);
  const response = await client.request(
    'controller',
    CreateDelegationToken,
    {
      ownerPrincipalType: ofOwner?.principalType ?? null,
      ownerPrincipalName: ofOwner?.principalName ?? null,
      renewers: renewers.map(principalOf),
      maxLifetimeMs: BigInt(maxLifetimeMs),
    },
    {
      // Older versions create the token for the client itself.
      ...(owner !== undefined && { minVersion: 3 }),
      errorOf: ({ errorCode }) => answeredFailure(errorCode, undefined, 'Cannot create a delegation token'),
    },
  );
  if (failed(response)) return response;
  return {
    tokenId: response.tokenId,
    hmac: Buffer.from(response.hmac),
    owner: `${response.principalType}:${response.principalName}`,
    renewers,
    expiryMs: response.expiryTimestampMs,
    maxMs: response.maxTimestampMs,
  };
}

/** Lists the tokens that the client may see, the first to expire before the others. */
export async function listTokens(client: ClusterClient): Promise<ListedToken[] | Failure> {
  const response = await client.request(
    'any',
    DescribeDelegationToken,
    { owners: null },
    {
      errorOf: ({ errorCode }) => answeredFailure(errorCode, undefined, 'Cannot list the delegation tokens'),
    },
  );
  if (failed(response)) return response;
  return response.tokens
    .map(token => ({
      tokenId: token.tokenId,
      hmac: Buffer.from(token.hmac),
      owner: `${token.principalType}:${token.principalName}`,
      renewers: token.renewers.map(({ principalName, principalType }) => `${principalType}:${principalName}`),
      expiryMs: token.expiryTimestamp,
      maxMs: token.maxTimestamp,
    }))
    .sort((left, right) => Number(left.expiryMs - right.expiryMs));
}

/** Renews a token for the usual period of the cluster. */
export async function renewToken(
  client: ClusterClient,
  { hmac, tokenId }: ListedToken,
): Promise<Failure | undefined> {
  const response = await client.request(
    'controller',
    RenewDelegationToken,
    { hmac, renewPeriodMs: DEFAULT_PERIOD },
    {
      errorOf: ({ errorCode }) => answeredFailure(errorCode, undefined, `Cannot renew the token ${tokenId}`),
    },
  );
  return failed(response) ? response : undefined;
}

/** Ends the life of a token. Connections that are open stay open. */
export async function removeToken(
  client: ClusterClient,
  { hmac, tokenId }: ListedToken,
): Promise<Failure | undefined> {
  const response = await client.request(
    'controller',
    ExpireDelegationToken,
    { hmac, expiryTimePeriodMs: DEFAULT_PERIOD },
    {
      errorOf: ({ errorCode }) => answeredFailure(errorCode, undefined, `Cannot remove the token ${tokenId}`),
    },
  );
  return failed(response) ? response : undefined;
}
