import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { ANONYMOUS } from '../../model/principal.ts';
import type { DelegationToken } from '../../security/credentials.ts';
import { auditChanges } from '../audit_changes.ts';
import type { Services } from '../broker_services.ts';
import type { ControllerNode } from '../controller_channel.ts';
import type { RequestContext } from '../request_context.ts';

/**
 * Why a client must not send requests about delegation tokens; undefined if it may. A token stands for a user who has
 * logged in otherwise, so that a stolen one ends with its lifetime.
 */
export function tokenRequestProblem(
  { client, forwarded }: RequestContext,
  { settings }: Services<'settings'>,
): Failure | undefined {
  const refuse = (why: string) =>
    new Failure(
      Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED,
      `Cannot create, change or list delegation tokens: ${why}`,
    );
  if (client.isTokenAuthenticated === true) return refuse('the client has logged in with one');
  // The broker that forwarded the request has checked its listener.
  if (forwarded !== undefined) return undefined;
  const listener = settings.listeners.find(({ name }) => name === client.listenerName);
  const isUnknown = listener?.securityProtocol === 'SSL' && client.principal === ANONYMOUS;
  if (listener === undefined || listener.securityProtocol === 'PLAINTEXT' || isUnknown) {
    return refuse(`the client has not logged in. Use a listener with a login, not ${client.listenerName}`);
  }
  return undefined;
}

interface TokenChange<Response> {
  /** The password of the token. */
  readonly hmac: Uint8Array;
  readonly operation: 'ALTER' | 'DELETE';
  readonly context: RequestContext;
  /** Makes the change. */
  readonly make: (requester: string) => Promise<Response | Failure>;
}

/** Has the controller change a token, and records it in the audit log. */
export async function changeToken<Response>(
  { audit, controller }: ControllerNode,
  { context, hmac, make, operation }: TokenChange<Response>,
): Promise<Response | Failure> {
  // Found first, since the change may remove it.
  const token = controller.tokenWith(hmac);
  const response = await make(context.client.principal);
  if (failed(response) || token === undefined) return response;
  auditChanges(audit, { subject: 'tokens', operation, resources: [tokenText(token)], context });
  return response;
}

/** Names a token in the audit log. */
export function tokenText({ owner, tokenId }: Pick<DelegationToken, 'owner' | 'tokenId'>): string {
  return `DelegationToken:${tokenId} of ${owner}`;
}
