import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { NodeId } from '../../model/ids.ts';
import type { Api, MessageInput, MessageOf } from '../../protocol/schema.ts';
import { PeerClient } from '../peer_client.ts';
import type { PeerConnectionOptions } from '../peer_connection.ts';
import type { Endpoint } from '../peer_sender.ts';
import { answerIn, carrierOf } from './call_codec.ts';
import type { Call, CallFamily } from './call_family.ts';

/** The ways from a broker to the other nodes. */
interface Ways {
  readonly toBrokers: PeerConnectionOptions;
  readonly cluster: { endpoint(id: NodeId): Endpoint | undefined };
  /** To the active controller. */
  readonly channel: {
    send(api: Api, request: MessageInput<Api['request']>, timeoutMs: number): Promise<object | Failure>;
  };
}

type Answered<Family extends CallFamily> = Promise<MessageOf<Family['response']> | Failure>;

/** Sends a broker's calls of one family. */
export class NodeCalls<Family extends CallFamily> {
  readonly #family: Family;
  readonly #ways: Ways;
  /**
   * By the timeout of the calls. A node answers the requests of a connection in order, so a slow call must not share
   * one with a quick call, or with other requests.
   */
  readonly #peers = new Map<number, PeerClient>();
  #isClosed = false;

  constructor(family: Family, ways: Ways) {
    this.#family = family;
    this.#ways = ways;
  }

  readonly askController = async (call: Call<Family, 'toController'>): Answered<Family> => {
    const family = this.#family;
    const request = carrierOf(family, call as Call<Family>);
    if (failed(request)) return request;
    const { timeoutMs } = family.toController[call.operation]!;
    return answerIn(family, await this.#ways.channel.send(family.carrier.api, request, timeoutMs));
  };

  /** @param extraMs is added to the timeout of the call's row */
  readonly askBroker = async (id: NodeId, call: Call<Family, 'toBrokers'>, extraMs = 0): Answered<Family> => {
    const family = this.#family;
    const endpoint = this.#isClosed ? undefined : this.#ways.cluster.endpoint(id);
    if (endpoint === undefined)
      return new Failure(Errors.BROKER_NOT_AVAILABLE, `Broker ${id} is not available`);
    const request = carrierOf(family, call as Call<Family>);
    if (failed(request)) return request;
    const { timeoutMs } = family.toBrokers[call.operation]!;
    const peers = this.#peers.get(timeoutMs) ?? new PeerClient(this.#ways.toBrokers);
    this.#peers.set(timeoutMs, peers);
    const options = { timeoutMs: timeoutMs + extraMs };
    return answerIn(family, await peers.send(endpoint, family.carrier.api, request, options));
  };

  close(): void {
    this.#isClosed = true;
    for (const peers of this.#peers.values()) peers.close();
  }
}
