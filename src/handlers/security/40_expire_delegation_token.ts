import {
  ExpireDelegationToken,
  type ExpireDelegationTokenRequest,
} from '../../messages/40_expire_delegation_token.ts';
import type { ErrorCode } from '../../model/error_codes.ts';
import type { Services } from '../broker_services.ts';
import { decidedByController } from '../decided_by_controller.ts';
import type { RequestContext } from '../request_context.ts';
import { changeToken, tokenRequestProblem } from './token_requests.ts';

const refusal = (errorCode: ErrorCode) => ({ errorCode, expiryTimestampMs: -1n, throttleTimeMs: 0 });

const forward = decidedByController(
  ExpireDelegationToken,
  (here, request, context) =>
    changeToken(here, {
      hmac: request.hmac,
      operation: request.expiryTimePeriodMs < 0n ? 'DELETE' : 'ALTER',
      context,
      make: requester => here.controller.expireDelegationToken(request, requester),
    }),
  (_request, { code }) => refusal(code),
);

/** Shortens or ends the life of a token of which the client is the owner or a renewer. */
export async function handleExpireDelegationToken(
  request: ExpireDelegationTokenRequest,
  context: RequestContext,
  services: Services<'controller' | 'replicas' | 'settings'>,
): ReturnType<typeof forward> {
  const problem = tokenRequestProblem(context, services);
  return problem === undefined ? await forward(request, context, services) : refusal(problem.code);
}
