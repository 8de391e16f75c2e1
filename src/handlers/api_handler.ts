import type { Failure } from '../model/failure.ts';
import type { Api, ListenerKind, MessageInput, MessageOf } from '../protocol/schema.ts';
import { parseVersions, type VersionRange } from '../protocol/versions.ts';
import type { RequiredRight } from '../security/rights.ts';
import { checkRequest, isForWholeRequests } from './authorization/access.ts';
import type { ServiceName, Services } from './broker_services.ts';
import type { RequestContext } from './request_context.ts';
import type { ServedApi } from './served_api.ts';

type MaybePromise<T> = T | Promise<T>;

/**
 * The result of a handler if the protocol has no response (Produce with acks 0). Such a client learns of an error only
 * when the connection is closed.
 */
export class NoResponse {
  /** Why the connection is closed; undefined keeps it open. */
  readonly closeReason: string | undefined;

  /** Time by which the client's quotas delay reading its next request. */
  readonly throttleTimeMs: number;

  constructor({ closeReason, throttleTimeMs = 0 }: { closeReason?: string; throttleTimeMs?: number } = {}) {
    this.closeReason = closeReason;
    this.throttleTimeMs = throttleTimeMs;
  }
}

/** Handles the requests of one API, with the services that `Uses` names. */
export type Handle<A extends Api, Uses extends ServiceName = ServiceName> = (
  request: MessageOf<A['request']>,
  context: RequestContext,
  services: Services<Uses>,
) => MaybePromise<MessageInput<A['response']> | NoResponse>;

/** Makes the response for a request that is refused as a whole. */
export type Refuse<A extends Api> = (
  request: MessageOf<A['request']>,
  failure: Failure,
  version: number,
) => MessageInput<A['response']>;

/** A row of the API table: an API and its handler. */
export interface ApiHandler extends ServedApi {
  readonly handle: Handle<Api>;
}

interface ServeOptions<A extends Api> {
  readonly rights: readonly RequiredRight[];
  /** Responds to a client without the rights. By default, the response has only the error and its text. */
  readonly refuse?: Refuse<A>;
  /** The listeners that serve the API; by default, those in the API's declaration. */
  readonly listeners?: readonly ListenerKind[];
  readonly advertisedLowest?: number;
  readonly isForwardable?: true;
  readonly isPipelined?: true;
}

/** Makes a row of the API table. `versions` are those that this node answers; the declaration may have more. */
export function serve<A extends Api>(
  api: A,
  versions: VersionRange,
  handle: Handle<A>,
  options: ServeOptions<A>,
): ApiHandler {
  const range = parseVersions(versions);
  const isForwardable = options.isForwardable ?? false;
  // The active controller checks the rights for what it decides: see decided_by_controller.ts.
  const isCheckedFirst = !isForwardable && options.rights.some(isForWholeRequests);
  return {
    api,
    versions: range,
    advertisedLowest: options.advertisedLowest ?? range.lowest,
    listeners: options.listeners ?? api.listeners,
    rights: options.rights,
    isForwardable,
    isPipelined: options.isPipelined ?? false,
    calls: [],
    handle: (isCheckedFirst ? checkedFirst(handle, options.refuse) : handle) as unknown as Handle<Api>,
  };
}

const refuseByCode = (_request: unknown, { code, message }: Failure) => ({
  errorCode: code,
  errorMessage: message,
});

/** Checks the client's rights before the handler runs. */
function checkedFirst<A extends Api>(
  handle: Handle<A>,
  refuse: Refuse<A> = refuseByCode as unknown as Refuse<A>,
): Handle<A> {
  return (request, context, services) => {
    const failure = checkRequest(request, context, services);
    return failure === undefined
      ? handle(request, context, services)
      : refuse(request, failure, context.apiVersion);
  };
}
