/* A node that is only a controller acts with the login of the brokers, but may lack their settings for logins and rights. */

import type { Context } from 'hono';
import type { BrokerParts } from '../broker/broker_parts.ts';
import { isSecured } from './console_services.ts';
import { Refusal } from './refusal.ts';

const PLAINTEXT = 0;

/** Whether clients have to log in. A node without the broker role can only tell by the brokers' registrations. */
export function isClosed({ metadata: { image }, node: { current } }: BrokerParts): boolean {
  if (isSecured(current) || current.roles.includes('broker')) return isSecured(current);
  const listeners = [...image.cluster.brokers.values()].flatMap(broker => broker.listeners);
  return (
    image.acls.size > 0 ||
    listeners.length === 0 ||
    listeners.some(each => each.securityProtocol !== PLAINTEXT)
  );
}

/** Why this node can't tell whether the brokers would let the visitor at records and schemas; undefined if it can. */
export function whyRightsAreUnknown(context: Context, parts: BrokerParts): string | undefined {
  const { authorizerClassName, roles } = parts.node.current;
  const { isAllowed, user } = context.get('visitor');
  const hasOwnRole = user !== null && isAllowed === undefined;
  if (hasOwnRole || roles.includes('broker') || authorizerClassName !== '' || !isClosed(parts))
    return undefined;
  return 'This controller does not know your rights at the brokers: ask a broker, or give this node their authorizer.class.name, or log in as a user of console.auth';
}

/** @throws {Refusal} 403 */
export function refuseUnknownRights(context: Context, parts: BrokerParts): void {
  const why = whyRightsAreUnknown(context, parts);
  if (why !== undefined) throw new Refusal(403, why);
}
