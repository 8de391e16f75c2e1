import {
  CreateDelegationToken,
  type CreateDelegationTokenRequest,
} from '../../messages/38_create_delegation_token.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { partsOfPrincipal } from '../../model/principal.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { auditChanges } from '../audit_changes.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import { decidedByController } from '../decided_by_controller.ts';
import type { RequestContext } from '../request_context.ts';
import { tokenRequestProblem, tokenText } from './token_requests.ts';

type Response = MessageInput<(typeof CreateDelegationToken)['response']>;

const refusal = (errorCode: ErrorCode): Response => ({
  errorCode,
  principalType: '',
  principalName: '',
  tokenRequesterPrincipalType: '',
  tokenRequesterPrincipalName: '',
  issueTimestampMs: -1n,
  expiryTimestampMs: -1n,
  maxTimestampMs: -1n,
  tokenId: '',
  hmac: Buffer.alloc(0),
  throttleTimeMs: 0,
});

const forward = decidedByController(
  CreateDelegationToken,
  async (here, request, context) => {
    const requester = context.client.principal;
    const owner = ownerOf(request, requester);
    const denied =
      owner === requester ? undefined : accessOf(context, here).check('CREATE_TOKENS User', owner);
    if (denied !== undefined) return denied;
    if (request.renewers.some(({ principalType }) => principalType !== 'User')) {
      const text = 'Cannot create the delegation token: a renewer is not a User';
      return new Failure(Errors.INVALID_PRINCIPAL_TYPE, text);
    }
    const response = await here.controller.createDelegationToken(request, { owner, requester });
    if (failed(response)) return response;
    const resources = [tokenText({ owner, tokenId: response.tokenId })];
    auditChanges(here.audit, { subject: 'tokens', operation: 'CREATE', resources, context });
    return response;
  },
  (_request, { code }) => refusal(code),
);

/** The owner that the request names, or else its client. */
function ownerOf(
  { ownerPrincipalName: name, ownerPrincipalType: type }: CreateDelegationTokenRequest,
  requester: string,
): string {
  return name === null || name === '' ? requester : `${type}:${name}`;
}

/** Creates a delegation token for the client, or for another user if the client may do that (KIP-48, KIP-373). */
export async function handleCreateDelegationToken(
  request: CreateDelegationTokenRequest,
  context: RequestContext,
  services: Services<'controller' | 'replicas' | 'settings'>,
): Promise<Response> {
  const problem = tokenRequestProblem(context, services);
  const response = problem === undefined ? await forward(request, context, services) : refusal(problem.code);
  if (response.errorCode === Errors.NONE) return response;
  // Like Kafka's, the response has the names of the users beside the error.
  const requester = context.client.principal;
  const [principalType, principalName] = partsOfPrincipal(ownerOf(request, requester));
  const [tokenRequesterPrincipalType, tokenRequesterPrincipalName] = partsOfPrincipal(requester);
  return {
    ...response,
    principalType,
    principalName,
    tokenRequesterPrincipalType,
    tokenRequesterPrincipalName,
  };
}
