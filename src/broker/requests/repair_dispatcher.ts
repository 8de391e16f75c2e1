import type { ClientInfo } from '../../handlers/request_context.ts';
import type { ServedApi } from '../../handlers/served_api.ts';
import { Fetch } from '../../messages/01_fetch.ts';
import { ApiVersions } from '../../messages/18_api_versions.ts';
import { FetchSnapshot } from '../../messages/59_fetch_snapshot.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import {
  decodeRequestBody,
  decodeRequestHeader,
  encodeResponse,
  type RequestFrame,
} from '../../protocol/framing.ts';
import type { Api, MessageInput, MessageOf } from '../../protocol/schema.ts';
import type { OfferedCopy } from '../../raft/repair/offered_copy.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import type { PendingRequest } from '../connections/client_connection.ts';
import type { RequestDispatcher } from './request_dispatcher.ts';

const WAITING = 'this node waits for the repair of its metadata';

/**
 * Serves the controller listeners while the metadata is damaged. Every request except those of another node's repair
 * closes its connection. The ACLs are unknown, so with an authorizer only super users get the metadata.
 */
export function repairDispatcher(
  copy: OfferedCopy,
  handlers: readonly ServedApi[],
  { authorizerClassName, superUsers }: BrokerSettings,
): Pick<RequestDispatcher, 'accept'> {
  const served = handlers.filter(({ listeners }) => listeners.includes('controller'));
  const apis = new Map(served.map(({ api }) => [api.key, api]));
  // Peers must not take this node for a release that lacks the other APIs.
  const apiKeys = served.map(({ api, versions }) => ({
    apiKey: api.key,
    minVersion: versions.lowest,
    maxVersion: versions.highest,
  }));
  const accept = (frame: Buffer, { principal }: ClientInfo): PendingRequest | string => {
    const request = decodeRequestHeader(frame, apis);
    if (failed(request)) return request.message;
    const {
      api: { key },
      version,
    } = request;
    const { minVersion, maxVersion } = apiKeys.find(({ apiKey }) => apiKey === key)!;
    if (version < minVersion || version > maxVersion) return WAITING;
    if (key === ApiVersions.key)
      return pending(ApiVersions, request, () => ({ errorCode: Errors.NONE, apiKeys }));
    if (authorizerClassName !== '' && !superUsers.includes(principal))
      return `${WAITING}, and answers only super.users`;
    if (key === Fetch.key) return pending(Fetch, request, body => copy.fetch(body));
    return key === FetchSnapshot.key
      ? pending(FetchSnapshot, request, body => copy.fetchSnapshot(body))
      : WAITING;
  };
  return { accept };
}

function pending<A extends Api>(
  api: A,
  { body, correlationId, version }: RequestFrame,
  handle: (request: MessageOf<A['request']>) => MessageInput<A['response']> | undefined,
): PendingRequest {
  const run = () => {
    const request = decodeRequestBody(api, version, body);
    if (failed(request)) return { close: request.message };
    const response = handle(request);
    if (response === undefined) return { close: WAITING };
    return { frame: encodeResponse(api, version, correlationId, response), muteMs: 0 };
  };
  return { isPipelined: false, description: { request: api.name }, run, done: () => {} };
}
