import { encodePrincipal } from '../../handlers/authorization/principal.ts';
import type { RequestContext } from '../../handlers/request_context.ts';
import { ApiVersions } from '../../messages/18_api_versions.ts';
import { CreateTopics } from '../../messages/19_create_topics.ts';
import { DeleteTopics } from '../../messages/20_delete_topics.ts';
import { IncrementalAlterConfigs } from '../../messages/44_incremental_alter_configs.ts';
import { Envelope } from '../../messages/58_envelope.ts';
import { BrokerRegistration } from '../../messages/62_broker_registration.ts';
import { BrokerHeartbeat } from '../../messages/63_broker_heartbeat.ts';
import { type ErrorCode, Errors, errorText } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asOffset, maxOffset, type Offset } from '../../model/ids.ts';
import { addressBytes } from '../../model/ip_address.ts';
import { PeerClient } from '../../peers/peer_client.ts';
import type { PeerConnectionOptions } from '../../peers/peer_connection.ts';
import type { Endpoint } from '../../peers/peer_sender.ts';
import { FRAME_SIZE_BYTES } from '../../protocol/codec.ts';
import { decodeResponse, encodeRequest } from '../../protocol/framing.ts';
import type { Api, MessageInput, MessageOf } from '../../protocol/schema.ts';
import { unlessTooLong } from '../../protocol/string_too_long.ts';
import { parseVersions } from '../../protocol/versions.ts';
import { errorCounter } from '../requests/response_errors.ts';

type RemoteControllerOptions = Omit<PeerConnectionOptions, 'traffic'>;

/** The correlation id of requests in envelopes. Each has an envelope of its own, so the id need not be unique. */
const CORRELATION_ID = 0;
/** Stands for hosts of simulated networks, which have no IP address. */
const NO_ADDRESS = Buffer.alloc(4);
/** Requests that keep a broker unfenced, and have a connection of their own. */
const LIVENESS: ReadonlySet<number> = new Set([BrokerRegistration.key, BrokerHeartbeat.key]);
/** Requests that clients send too, and that may take long. */
const SLOW: ReadonlySet<number> = new Set([CreateTopics.key, DeleteTopics.key, IncrementalAlterConfigs.key]);

/**
 * Sends requests to the active controller on another node. There are three connections, since the requests of one are
 * answered in their order: a slow request of a client must delay neither this broker's own requests nor its heartbeats.
 * When the connection with the heartbeats ends, the controller checks whether this broker is still alive.
 */
export class RemoteController {
  readonly #liveness: PeerClient;
  readonly #own: PeerClient;
  readonly #clients: PeerClient;

  constructor(options: RemoteControllerOptions) {
    this.#liveness = new PeerClient(options);
    this.#own = new PeerClient(options);
    this.#clients = new PeerClient(options);
  }

  /**
   * Sends a request of this node.
   * @returns NOT_CONTROLLER if the other node is not the active controller, or a failure of {@link PeerSender.send}
   */
  async send<A extends Api>(
    endpoint: Endpoint,
    api: A,
    { request, timeoutMs }: { readonly request: MessageInput<A['request']>; readonly timeoutMs: number },
  ): Promise<MessageOf<A['response']> | Failure> {
    const response = await this.#peersFor(api).send(endpoint, api, request, { timeoutMs });
    if (!failed(response) && isFromOtherController(api, response)) {
      return new Failure(
        Errors.NOT_CONTROLLER,
        `${endpoint.host}:${endpoint.port} is not the active controller`,
      );
    }
    return response;
  }

  #peersFor({ key }: Api): PeerClient {
    if (LIVENESS.has(key)) return this.#liveness;
    return SLOW.has(key) ? this.#clients : this.#own;
  }

  /** Forwards a client's request in an envelope. */
  async forward<A extends Api>(
    endpoint: Endpoint,
    api: A,
    parts: {
      readonly request: MessageOf<A['request']> | MessageInput<A['request']>;
      readonly context: RequestContext;
      readonly timeoutMs: number;
    },
  ): Promise<MessageOf<A['response']> | Failure> {
    const { request, context, timeoutMs } = parts;
    const { apiVersion, clientId, client } = context;
    const requester = { correlationId: CORRELATION_ID, clientId };
    const envelope = unlessTooLong(() => {
      const { chunks } = encodeRequest(api, apiVersion, requester, request as MessageInput<A['request']>);
      return {
        requestData: Buffer.concat(chunks).subarray(FRAME_SIZE_BYTES),
        requestPrincipal: encodePrincipal(client.principal, client.isTokenAuthenticated),
        clientHostAddress: addressBytes(client.host) ?? NO_ADDRESS,
      };
    });
    if (failed(envelope)) return envelope;
    const response = await this.#clients.send(endpoint, Envelope, envelope, { timeoutMs });
    if (failed(response)) return response;
    const { errorCode, responseData } = response;
    if (errorCode === Errors.NONE && responseData !== null) {
      return decodeResponse(api, apiVersion, responseData) as MessageOf<A['response']> | Failure;
    }
    const where = `The controller at ${endpoint.host}:${endpoint.port}`;
    const text = `${where} did not handle ${api.name}: ${errorText(errorCode as ErrorCode)}`;
    return new Failure(
      errorCode === Errors.NONE ? Errors.UNKNOWN_SERVER_ERROR : (errorCode as ErrorCode),
      text,
    );
  }

  /** The last committed offset of the metadata log. Kafka and older releases tell only the last applied one (KIP-584). */
  async committedOffset(endpoint: Endpoint, timeoutMs: number): Promise<Offset | Failure> {
    const request = { clientSoftwareName: 'odradek', clientSoftwareVersion: '0', asksForHighWatermark: true };
    const response = await this.#clients.send(endpoint, ApiVersions, request, {
      timeoutMs,
      maxVersion: Math.min(parseVersions(ApiVersions.request.versions).highest, LAST_PLAIN_VERSION),
    });
    if (failed(response)) return response;
    return maxOffset(asOffset(response.finalizedFeaturesEpoch), asOffset(response.highWatermark - 1n));
  }

  close(): void {
    for (const peers of [this.#liveness, this.#own, this.#clients]) peers.close();
  }
}

/** The last version of ApiVersions without a cluster id and a node id in the request. */
const LAST_PLAIN_VERSION = 4;

/** Some responses have the error NOT_CONTROLLER only for each resource. */
function isFromOtherController(api: Api, response: object): boolean {
  let isOther = false;
  errorCounter(api)(response, code => {
    isOther ||= code === Errors.NOT_CONTROLLER;
  });
  return isOther;
}
