import type { Failure } from '../model/failure.ts';
import type { Api, MessageInput, MessageOf } from '../protocol/schema.ts';

/** Where a node listens. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
  /** The node that is meant. Requests fail if another one answers, as it does while a name has its old address. */
  readonly nodeId?: number;
}

export function endpointOfNode(nodeId: number, { host, port }: Endpoint): Endpoint {
  return { host, port, nodeId };
}

export interface SendOptions {
  /** The time for the whole request, including the connection and the response. */
  readonly timeoutMs: number;
  /** The part of the timeout that connecting may take; by default all of it. */
  readonly connectTimeoutMs?: number;
  /** The lowest version in which the request is complete. The request fails if the peer supports only older ones. */
  readonly minVersion?: number;
  /** By default the highest version that both sides support is used. */
  readonly maxVersion?: number;
}

/**
 * The result of a connection attempt: a process listens; the machine refused the connection, so no process listens; or
 * there was no answer in time.
 */
export type ProbeResult = 'listening' | 'refused' | 'unknown';

/** Sends requests to other nodes. */
export interface PeerSender {
  /**
   * Sends a request in the highest version that both sides support, and waits for the response.
   * @returns the response, which may contain errors of the peer; or NETWORK_EXCEPTION when the connection failed,
   * REQUEST_TIMED_OUT, or UNSUPPORTED_VERSION. After a failure the peer may have acted on the request, unless the failure
   * is {@link NotSent}.
   */
  send<A extends Api>(
    endpoint: Endpoint,
    api: A,
    request: MessageInput<A['request']>,
    options: SendOptions,
  ): Promise<MessageOf<A['response']> | Failure>;
  /**
   * Opens a connection to `endpoint` and closes it again. Only the result `refused` proves something: that the process
   * has ended.
   * @param timeoutMs the result is `unknown` after this time
   */
  probe(endpoint: Endpoint, timeoutMs: number): Promise<ProbeResult>;
}
