import type { Envelope, EnvelopeRequest } from '../../messages/58_envelope.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { addressText } from '../../model/ip_address.ts';
import { FRAME_SIZE_BYTES } from '../../protocol/codec.ts';
import { decodeRequestBody, decodeRequestHeader, encodeResponse } from '../../protocol/framing.ts';
import type { Api, MessageInput } from '../../protocol/schema.ts';
import { unlessTooLong } from '../../protocol/string_too_long.ts';
import { bytesOf } from '../../protocol/writer.ts';
import { decodePrincipal } from '../authorization/principal.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';
import type { ServedApi } from '../served_api.ts';

type Response = MessageInput<(typeof Envelope)['response']>;

/**
 * Handles a client's request that a broker forwards (KIP-590) as if the client had sent it to this node. If this node
 * is not the active controller, the envelope gets the error instead of the request: the broker then looks for the
 * active controller, and the client does not notice.
 */
export async function handleEnvelope(
  request: EnvelopeRequest,
  context: RequestContext,
  services: Services<'dispatch' | 'handlers' | 'logger'>,
): Promise<Response> {
  const embedded = unwrap(request, services.handlers);
  if (failed(embedded)) {
    services.logger.warn('Refused a forwarded request', {
      error: embedded.message,
      from: context.client.host,
    });
    return refusal(embedded.code);
  }
  const { handler, frame, principal, host } = embedded;
  const { api, version, correlationId, clientId } = frame;
  const body = decodeRequestBody(api, version, frame.body);
  if (failed(body)) return refusal(body.code);
  const forwarded = { isNotController: false };
  const client = { ...context.client, ...principal, host };
  const embeddedContext = { handler, apiVersion: version, clientId, client, forwarded };
  const answer = await services.dispatch(body, embeddedContext);
  if (forwarded.isNotController) return refusal(Errors.NOT_CONTROLLER);
  // Every API that can be forwarded has a response.
  if (answer === undefined) return refusal(Errors.UNKNOWN_SERVER_ERROR);
  const response = unlessTooLong(() => bytesOf(encodeResponse(api, version, correlationId, answer)));
  if (failed(response)) return refusal(response.code);
  return { responseData: response.subarray(FRAME_SIZE_BYTES), errorCode: Errors.NONE };
}

function refusal(errorCode: ErrorCode): Response {
  return { responseData: null, errorCode };
}

interface Embedded {
  readonly handler: ServedApi;
  readonly frame: Exclude<ReturnType<typeof decodeRequestHeader>, Failure>;
  readonly principal: Exclude<ReturnType<typeof decodePrincipal>, Failure>;
  readonly host: string;
}

function unwrap(request: EnvelopeRequest, handlers: readonly ServedApi[]): Embedded | Failure {
  const principal = decodePrincipal(request.requestPrincipal);
  if (failed(principal)) return principal;
  const host = addressText(request.clientHostAddress);
  if (host === undefined)
    return new Failure(Errors.INVALID_REQUEST, 'The client address in the envelope is not an IP address');
  const apis = new Map<number, Api>();
  for (const { api, isForwardable } of handlers) if (isForwardable) apis.set(api.key, api);
  const frame = decodeRequestHeader(request.requestData, apis);
  if (failed(frame)) return frame;
  const handler = handlers.find(each => each.api.key === frame.api.key)!;
  const { lowest, highest } = handler.versions;
  if (frame.version < lowest || frame.version > highest) {
    const text = `Cannot handle ${frame.api.name} version ${frame.version} from an envelope: versions ${lowest} to ${highest} are supported`;
    return new Failure(Errors.UNSUPPORTED_VERSION, text);
  }
  return { handler, frame, principal, host };
}
