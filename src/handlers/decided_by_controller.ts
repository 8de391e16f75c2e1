import { Errors } from '../model/error_codes.ts';
import { failed } from '../model/failure.ts';
import type { Api, MessageInput, MessageOf } from '../protocol/schema.ts';
import type { Refuse } from './api_handler.ts';
import { checkRequest } from './authorization/access.ts';
import type { Services } from './broker_services.ts';
import type { Decide } from './controller_channel.ts';
import type { RequestContext } from './request_context.ts';

/**
 * Makes the handler of an API that the active controller decides. At a controller's listener, this node's controller
 * answers, with NOT_CONTROLLER if it is not the active one. At a broker's listener, the request goes to the active
 * controller, which also checks the rights of the client.
 */
export function decidedByController<A extends Api>(api: A, decide: Decide<A>, refuse: Refuse<A>) {
  const decideIfAllowed: Decide<A> = (here, request, context) =>
    (context.handler.isForwardable ? checkRequest(request, context, here) : undefined) ??
    decide(here, request, context);
  return async (
    request: MessageOf<A['request']>,
    context: RequestContext,
    services: Services<'controller' | 'replicas'>,
  ): Promise<MessageInput<A['response']>> => {
    const { apiVersion, client } = context;
    const answer =
      client.listenerKind === 'controller'
        ? await services.controller.decideHere(here => decideIfAllowed(here, request, context))
        : await services.controller.forward(api, { request, context, decide: decideIfAllowed });
    if (failed(answer)) {
      if (context.forwarded !== undefined) {
        context.forwarded.isNotController = answer.code === Errors.NOT_CONTROLLER;
      }
      return refuse(request, answer, apiVersion);
    }
    // The client's next request may depend on the decision, so this broker applies it before it responds.
    if (client.listenerKind === 'broker') {
      await services.controller.caughtUp();
      await services.replicas.settled();
    }
    return answer;
  };
}
