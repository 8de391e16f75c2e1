import type { Controller } from '../../controller/controller.ts';
import { assert } from '../../model/assert.ts';
import { titleOf } from '../../model/capability.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { callIn, responseWith } from '../../peers/calls/call_codec.ts';
import { type CallFamily, nameOfCall, type ReceivedCall, type Route } from '../../peers/calls/call_family.ts';
import type { ListenerKind, MessageInput } from '../../protocol/schema.ts';
import type { RequiredRight } from '../../security/rights.ts';
import type { ApiHandler } from '../api_handler.ts';
import { checkRequest } from '../authorization/access.ts';
import type { BrokerServices } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';
import type { ServedCall } from '../served_api.ts';

type Answer<Family extends CallFamily> = MessageInput<Family['response']> | Failure;
type Answered<Family extends CallFamily> = Answer<Family> | Promise<Answer<Family>>;

type AtBroker<Family extends CallFamily, Way extends Route> = (
  call: ReceivedCall<Family, Way>,
  context: RequestContext,
  services: BrokerServices,
) => Answered<Family>;

/** A handler gets only the operations of its rows, from senders that have the rights of the row. */
interface CallHandlers<Family extends CallFamily> {
  readonly fromClients?: AtBroker<Family, 'fromClients'>;
  readonly toBrokers: AtBroker<Family, 'toBrokers'>;
  /** Runs on the active controller. A family without such rows needs none. */
  readonly toController?: (
    controller: Controller,
    call: ReceivedCall<Family, 'toController'>,
  ) => Answered<Family>;
}

/** The rows of a family in the API table, with their handlers. */
export interface ServedCalls {
  readonly family: CallFamily;
  readonly rows: readonly ServedCall[];
  readonly handlers: CallHandlers<CallFamily>;
}

const OF_NODES: readonly RequiredRight[] = [{ right: 'CLUSTER_ACTION Cluster' }];

export function serveCalls<Family extends CallFamily>(
  family: Family,
  handlers: CallHandlers<Family>,
): ServedCalls {
  const rows = (['fromClients', 'toBrokers', 'toController'] as const).flatMap(route =>
    Object.entries<CallFamily[Route][string]>(family[route]).map(([operation, row]) => ({
      name: nameOfCall(family, operation),
      capability: family.capability,
      operation,
      route,
      rights: 'rights' in row ? row.rights : OF_NODES,
      timeoutMs: row.timeoutMs,
    })),
  );
  for (const row of rows) {
    assert(findRow(rows, row.operation, listenerOf(row)) === row, `a broker has two calls ${row.name}`);
    assert(handlers[row.route] !== undefined, `${row.name} has no handler`);
  }
  return { family, rows, handlers: handlers as unknown as CallHandlers<CallFamily> };
}

const listenerOf = ({ route }: ServedCall): ListenerKind =>
  route === 'toController' ? 'controller' : 'broker';

const findRow = (rows: readonly ServedCall[], operation: string, listener: ListenerKind) =>
  rows.find(row => row.operation === operation && listenerOf(row) === listener);

/** Adds to the row of an API the private calls that it carries. Its own handler never sees them. */
export function withCalls(handler: ApiHandler, all: readonly ServedCalls[]): ApiHandler {
  const carried = all.filter(({ family }) => family.carrier.api === handler.api);
  if (carried.length === 0) return handler;
  return {
    ...handler,
    calls: carried.flatMap(({ rows }) => rows),
    handle(request, context, services) {
      for (const served of carried) {
        const call = callIn(served.family, request) as AnyCall | Failure | undefined;
        if (call !== undefined) return respond(served, call, { context, services });
      }
      return handler.handle(request, context, services);
    },
  };
}

type AnyCall = ReceivedCall<CallFamily, Route>;

interface Handling {
  readonly context: RequestContext;
  readonly services: BrokerServices;
}

/** Sets `context.call` before it waits for anything. */
async function respond(served: ServedCalls, call: AnyCall | Failure, handling: Handling) {
  const { family, rows } = served;
  const { context } = handling;
  const { listenerKind } = context.client;
  const operation = failed(call) ? '' : call.operation;
  const row = findRow(rows, operation, listenerKind);
  // A node's call at the wrong kind of listener is refused for its rights first.
  const known = row ?? rows.find(each => each.operation === operation && each.route !== 'fromClients');
  // A sender's text is never a name: it would add to the metrics without limit.
  const { name = nameOfCall(family, 'unknown'), rights = [] } = known ?? {};
  context.call = { name, rights, errorCode: Errors.NONE };
  const answer = failed(call)
    ? call
    : (checkRequest(call, context, handling.services) ??
      (row === undefined
        ? unknownCall(family, operation, listenerKind)
        : await run(served, row, call, handling)));
  if (failed(answer)) context.call.errorCode = answer.code;
  return responseWith(family, answer);
}

function run(
  { handlers }: ServedCalls,
  { route }: ServedCall,
  call: AnyCall,
  { context, services }: Handling,
) {
  if (route !== 'toController') return handlers[route]!(call, context, services);
  return services.controller.decideHere(({ controller }) => handlers.toController!(controller, call));
}

function unknownCall(family: CallFamily, operation: string, listener: ListenerKind): Failure {
  // Only a broker that does not know the family forwards the call of a client.
  if (listener === 'controller' && Object.hasOwn(family.fromClients, operation)) {
    return new Failure(
      Errors.UNSUPPORTED_VERSION,
      `A broker runs a release without ${titleOf(family.capability)}: upgrade it first`,
    );
  }
  return new Failure(
    Errors.INVALID_REQUEST,
    `This ${listener} does not answer the call ${nameOfCall(family, operation)}: it may be of a newer release`,
  );
}
