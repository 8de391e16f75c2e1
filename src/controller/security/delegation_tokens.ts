import type {
  CreateDelegationTokenRequest,
  CreateDelegationTokenResponse,
} from '../../messages/38_create_delegation_token.ts';
import type {
  RenewDelegationTokenRequest,
  RenewDelegationTokenResponse,
} from '../../messages/39_renew_delegation_token.ts';
import type {
  ExpireDelegationTokenRequest,
  ExpireDelegationTokenResponse,
} from '../../messages/40_expire_delegation_token.ts';
import { tokenRecord } from '../../metadata/image/delegation_tokens_image.ts';
import { type MetadataRecord, metadataRecord } from '../../metadata/metadata_record.ts';
import { hasDelegationTokens } from '../../metadata/metadata_version.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { MAX_DELEGATION_TOKENS, MAX_RENEWER_CHARACTERS, MAX_TOKENS_OF_USER } from '../../model/limits.ts';
import { partsOfPrincipal } from '../../model/principal.ts';
import { randomUuid } from '../../model/uuid.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { DelegationToken } from '../../security/credentials.ts';
import type { TokenPasswords } from '../../security/token_passwords.ts';
import type { ControllerContext } from '../controller_context.ts';
import { atomically, type Decision } from '../decision.ts';

/** A client's request about tokens. */
export interface TokenRequest {
  /** `User:alice`. */
  readonly requester: string;
  /** Wall-clock time. */
  readonly nowMs: number;
  /** Undefined without `delegation.token.secret.key`. */
  readonly passwords: TokenPasswords | undefined;
}

/** The latest time that a token may have; settings and clients may ask for more. */
const MAX_TIME_MS = Number.MAX_SAFE_INTEGER;

const refuse = (code: ErrorCode, why: string) =>
  new Failure(code, `Cannot change the delegation token: ${why}`);

function passwordsIn(
  { metadataVersion }: ControllerContext,
  { passwords }: TokenRequest,
): TokenPasswords | Failure {
  if (passwords === undefined) {
    return refuse(Errors.DELEGATION_TOKEN_AUTH_DISABLED, 'delegation.token.secret.key is not set');
  }
  if (hasDelegationTokens(metadataVersion)) return passwords;
  return refuse(
    Errors.UNSUPPORTED_VERSION,
    'the metadata.version is too low: upgrade it to 3.6-IV2 or later',
  );
}

/** The time after a period, which is the shorter one of a setting and, if positive, a request. */
function timeAfter(nowMs: number, settingMs: number, requestedMs: bigint): number {
  const periodMs = requestedMs > 0n ? Math.min(settingMs, Number(requestedMs)) : settingMs;
  return Math.min(MAX_TIME_MS, nowMs + periodMs);
}

/** Creates a token with which clients log in as its owner (KIP-48). */
export function createDelegationToken(
  context: ControllerContext,
  { maxLifetimeMs, renewers }: CreateDelegationTokenRequest,
  request: TokenRequest & { readonly owner: string },
): Decision<MessageInput<typeof CreateDelegationTokenResponse>> | Failure {
  const { image, random, settings } = context;
  const { nowMs, owner, requester } = request;
  const passwords = passwordsIn(context, request);
  if (failed(passwords)) return passwords;
  const problem = excess(image.delegationTokens.tokens, renewers, requester);
  if (problem !== undefined) return refuse(Errors.POLICY_VIOLATION, problem);
  const maxMs = timeAfter(nowMs, settings.delegationTokenMaxLifetimeMs, maxLifetimeMs);
  const token: DelegationToken = {
    tokenId: randomUuid(random),
    owner,
    requester,
    renewers: renewers.map(({ principalName, principalType }) => `${principalType}:${principalName}`),
    issuedMs: nowMs,
    maxMs,
    expiryMs: Math.min(maxMs, timeAfter(nowMs, settings.delegationTokenExpiryTimeMs, 0n)),
  };
  const [principalType, principalName] = partsOfPrincipal(owner);
  const [tokenRequesterPrincipalType, tokenRequesterPrincipalName] = partsOfPrincipal(requester);
  const response = {
    errorCode: Errors.NONE,
    principalType,
    principalName,
    tokenRequesterPrincipalType,
    tokenRequesterPrincipalName,
    issueTimestampMs: BigInt(token.issuedMs),
    expiryTimestampMs: BigInt(token.expiryMs),
    maxTimestampMs: BigInt(token.maxMs),
    tokenId: token.tokenId,
    hmac: passwords.of(token.tokenId),
    throttleTimeMs: 0,
  };
  return atomically(response, [tokenRecord(token)]);
}

/** The limit that a new token would exceed. */
function excess(
  tokens: ReadonlyMap<string, DelegationToken>,
  renewers: CreateDelegationTokenRequest['renewers'],
  requester: string,
): string | undefined {
  if (tokens.size >= MAX_DELEGATION_TOKENS) return `there are ${MAX_DELEGATION_TOKENS} tokens already`;
  let characters = 0;
  for (const { principalName, principalType } of renewers) {
    characters += principalType.length + principalName.length;
  }
  if (characters > MAX_RENEWER_CHARACTERS) {
    return `the names of its ${renewers.length} renewers have more than ${MAX_RENEWER_CHARACTERS} characters`;
  }
  let own = 0;
  for (const token of tokens.values()) if (token.requester === requester) own++;
  return own < MAX_TOKENS_OF_USER ? undefined : `${requester} has created ${own} tokens: let some expire`;
}

/** Extends the life of a token, up to its greatest lifetime. */
export function renewDelegationToken(
  context: ControllerContext,
  { hmac, renewPeriodMs }: RenewDelegationTokenRequest,
  request: TokenRequest,
): Decision<MessageInput<typeof RenewDelegationTokenResponse>> | Failure {
  const { nowMs, requester } = request;
  const token = tokenOf(context, hmac, request);
  if (failed(token)) return token;
  if (hasExpired(token, nowMs)) return refuse(Errors.DELEGATION_TOKEN_EXPIRED, 'it has expired');
  if (!mayRenew(token, requester)) return notOwned(requester);
  const { delegationTokenExpiryTimeMs } = context.settings;
  const expiryMs = Math.min(token.maxMs, timeAfter(nowMs, delegationTokenExpiryTimeMs, renewPeriodMs));
  return changedExpiry(expiryMs, tokenRecord({ ...token, expiryMs }));
}

/** Shortens the life of a token, or deletes it at once if the period is negative. */
export function expireDelegationToken(
  context: ControllerContext,
  { expiryTimePeriodMs, hmac }: ExpireDelegationTokenRequest,
  request: TokenRequest,
): Decision<MessageInput<typeof ExpireDelegationTokenResponse>> | Failure {
  const { nowMs, requester } = request;
  const token = tokenOf(context, hmac, request);
  if (failed(token)) return token;
  if (!mayRenew(token, requester)) return notOwned(requester);
  if (expiryTimePeriodMs < 0n) return changedExpiry(nowMs, removalOf(token));
  if (hasExpired(token, nowMs)) return refuse(Errors.DELEGATION_TOKEN_EXPIRED, 'it has expired');
  const expiryMs = Math.min(token.maxMs, nowMs + Number(expiryTimePeriodMs));
  return changedExpiry(expiryMs, tokenRecord({ ...token, expiryMs }));
}

function changedExpiry(expiryMs: number, record: MetadataRecord) {
  const response = { errorCode: Errors.NONE, expiryTimestampMs: BigInt(expiryMs), throttleTimeMs: 0 };
  return atomically(response, [record]);
}

function tokenOf(
  context: ControllerContext,
  hmac: Uint8Array,
  request: TokenRequest,
): DelegationToken | Failure {
  const passwords = passwordsIn(context, request);
  if (failed(passwords)) return passwords;
  return (
    passwords.find(hmac, context.image.delegationTokens.tokens) ??
    refuse(Errors.DELEGATION_TOKEN_NOT_FOUND, 'there is none with this HMAC')
  );
}

const mayRenew = ({ owner, renewers }: DelegationToken, principal: string): boolean =>
  owner === principal || renewers.includes(principal);

const notOwned = (requester: string) =>
  refuse(Errors.DELEGATION_TOKEN_OWNER_MISMATCH, `${requester} is neither its owner nor one of its renewers`);

export function hasExpired({ expiryMs, maxMs }: DelegationToken, nowMs: number): boolean {
  return Math.min(expiryMs, maxMs) < nowMs;
}

const removalOf = ({ tokenId }: DelegationToken) =>
  metadataRecord('RemoveDelegationTokenRecord', 0, { tokenId });

/** Removes the tokens that have expired. */
export function removeExpiredTokens({ image }: ControllerContext, nowMs: number): MetadataRecord[] {
  return [...image.delegationTokens.tokens.values()].filter(token => hasExpired(token, nowMs)).map(removalOf);
}
