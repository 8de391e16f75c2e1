import type { Controller } from '../controller/controller.ts';
import type { Failure } from '../model/failure.ts';
import type { Api, MessageInput, MessageOf } from '../protocol/schema.ts';
import type { KraftNode } from '../raft/kraft_node.ts';
import type { Audit } from '../security/audit.ts';
import type { Authorizer } from '../security/authorizer.ts';
import type { ClientQuotas } from './quotas/client_quotas.ts';
import type { RequestContext } from './request_context.ts';

/** The parts of a controller that handle requests. */
export interface ControllerNode {
  readonly controller: Controller;
  readonly quorum: KraftNode;
  readonly quotas: ClientQuotas;
  /** Decides what clients may do. */
  readonly authorizer: Authorizer;
  readonly audit: Audit;
}

type MaybePromise<T> = T | Promise<T>;

/** Handles a request on the active controller. A failure applies to the whole request. */
export type Decide<A extends Api> = (
  here: ControllerNode,
  request: MessageOf<A['request']>,
  context: RequestContext,
) => MaybePromise<MessageInput<A['response']> | Failure>;

/** A client's request to the active controller. */
export interface ForwardedRequest<A extends Api> {
  readonly request: MessageOf<A['request']>;
  readonly context: RequestContext;
  readonly decide: Decide<A>;
}

/** Sends requests to the active controller, which may be this node or another. */
export interface ControllerChannel {
  /**
   * Runs `decide` if this node is the active controller.
   * @returns NOT_CONTROLLER if it is not
   */
  decideHere<Response>(
    decide: (here: ControllerNode) => Response | Failure | Promise<Response | Failure>,
  ): Promise<Response | Failure>;
  /**
   * Has the active controller handle a client's request. Looks for the active controller as long as the request's
   * timeout allows.
   * @returns the response; NOT_CONTROLLER or REQUEST_TIMED_OUT if there was no active controller in time
   */
  forward<A extends Api>(
    api: A,
    forwarded: ForwardedRequest<A>,
  ): Promise<MessageInput<A['response']> | Failure>;
  /** Sends one of this broker's own requests. */
  send<A extends Api>(
    api: A,
    request: MessageInput<A['request']>,
    timeoutMs: number,
  ): Promise<MessageOf<A['response']> | Failure>;
  /** Waits briefly until this node has read all metadata that is committed by now. @returns whether it has */
  caughtUp(): Promise<boolean>;
}
