import type {
  DescribeDelegationToken,
  DescribeDelegationTokenRequest,
} from '../../messages/41_describe_delegation_token.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { partsOfPrincipal } from '../../model/principal.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { DelegationToken } from '../../security/credentials.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';
import { tokenRequestProblem } from './token_requests.ts';

type Response = MessageInput<(typeof DescribeDelegationToken)['response']>;

const refuse = (errorCode: ErrorCode): Response => ({ errorCode, tokens: [], throttleTimeMs: 0 });

/** Lists the delegation tokens that the client may see, with their passwords. */
export function handleDescribeDelegationToken(
  { owners }: DescribeDelegationTokenRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'metadata' | 'settings' | 'tokenPasswords'>,
): Response {
  const problem = tokenRequestProblem(context, services);
  if (problem !== undefined) return refuse(problem.code);
  const { metadata, tokenPasswords } = services;
  if (tokenPasswords === undefined) return refuse(Errors.DELEGATION_TOKEN_AUTH_DISABLED);
  const access = accessOf(context, services);
  const wanted =
    owners === null
      ? undefined
      : new Set(owners.map(({ principalName, principalType }) => `${principalType}:${principalName}`));
  const mayDescribe = (token: DelegationToken) =>
    concerns(token, context.client.principal) ||
    access.allows('DESCRIBE DelegationToken', token.tokenId) ||
    access.allows('DESCRIBE_TOKENS User', token.owner);
  const tokens = [...metadata.image.delegationTokens.tokens.values()]
    .filter(token => wanted === undefined || principalsOf(token).some(each => wanted.has(each)))
    .filter(mayDescribe)
    .map(token => described(token, tokenPasswords.of(token.tokenId)));
  return { errorCode: Errors.NONE, tokens, throttleTimeMs: 0 };
}

const principalsOf = ({ owner, renewers, requester }: DelegationToken) => [owner, requester, ...renewers];

const concerns = (token: DelegationToken, principal: string) => principalsOf(token).includes(principal);

function described(token: DelegationToken, hmac: Buffer): Response['tokens'][number] {
  const { expiryMs, issuedMs, maxMs, owner, renewers, requester, tokenId } = token;
  const [principalType, principalName] = partsOfPrincipal(owner);
  const [tokenRequesterPrincipalType, tokenRequesterPrincipalName] = partsOfPrincipal(requester);
  return {
    principalType,
    principalName,
    tokenRequesterPrincipalType,
    tokenRequesterPrincipalName,
    issueTimestamp: BigInt(issuedMs),
    expiryTimestamp: BigInt(expiryMs),
    maxTimestamp: BigInt(maxMs),
    tokenId,
    hmac,
    renewers: renewers.map(renewer => {
      const [type, name] = partsOfPrincipal(renewer);
      return { principalType: type, principalName: name };
    }),
  };
}
