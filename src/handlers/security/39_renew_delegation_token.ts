import {
  RenewDelegationToken,
  type RenewDelegationTokenRequest,
} from '../../messages/39_renew_delegation_token.ts';
import type { ErrorCode } from '../../model/error_codes.ts';
import type { Services } from '../broker_services.ts';
import { decidedByController } from '../decided_by_controller.ts';
import type { RequestContext } from '../request_context.ts';
import { changeToken, tokenRequestProblem } from './token_requests.ts';

const refusal = (errorCode: ErrorCode) => ({ errorCode, expiryTimestampMs: -1n, throttleTimeMs: 0 });

const forward = decidedByController(
  RenewDelegationToken,
  (here, request, context) =>
    changeToken(here, {
      hmac: request.hmac,
      operation: 'ALTER',
      context,
      make: requester => here.controller.renewDelegationToken(request, requester),
    }),
  (_request, { code }) => refusal(code),
);

/** Extends the life of a token of which the client is the owner or a renewer. */
export async function handleRenewDelegationToken(
  request: RenewDelegationTokenRequest,
  context: RequestContext,
  services: Services<'controller' | 'replicas' | 'settings'>,
): ReturnType<typeof forward> {
  const problem = tokenRequestProblem(context, services);
  return problem === undefined ? await forward(request, context, services) : refusal(problem.code);
}
