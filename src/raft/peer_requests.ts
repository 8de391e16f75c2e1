import { Errors } from '../model/error_codes.ts';
import { type Failure, failed } from '../model/failure.ts';
import type { Clock } from '../model/ports.ts';
import { backoffMs } from '../model/tasks/backoff.ts';
import type { Endpoint, PeerSender, SendOptions } from '../peers/peer_sender.ts';
import type { Api, MessageInput, MessageOf } from '../protocol/schema.ts';

/** The backoff is doubled for this many failures in a row. */
const MAX_DOUBLINGS = 3;

/** Requests to one peer for one purpose: one at a time, with a backoff after a failure. */
interface Lane {
  /** The request in flight. */
  inFlight: object | undefined;
  readyAtMs: number;
  failures: number;
}

export interface PeerPorts {
  readonly clock: Clock;
  readonly peers: PeerSender;
  /** For requests that the peer may hold for long. Others must not queue up behind them. */
  readonly fetchPeers: PeerSender;
}

interface PeerRequestEvents {
  /** A response was handled. */
  answered(): void;
  /** A peer answered, either from this cluster or from another one. */
  peerAnswered(endpoint: Endpoint, isForeign: boolean): void;
}

/**
 * The requests in flight, by lane (a purpose and a peer). A change of the role forgets all of them, because their
 * responses are out of date.
 */
export class PeerRequests {
  readonly #ports: PeerPorts;
  readonly #options: { readonly requestTimeoutMs: number; readonly retryBackoffMs: number };
  readonly #events: PeerRequestEvents;
  /** Lanes that have a request in flight or wait after a failure. */
  readonly #lanes = new Map<string, Lane>();

  constructor(
    ports: PeerPorts,
    options: { requestTimeoutMs: number; retryBackoffMs: number },
    events: PeerRequestEvents,
  ) {
    this.#ports = ports;
    this.#options = options;
    this.#events = events;
  }

  /** When the next request may be sent: Infinity while one is in flight. */
  readyAtMs(lane: string): number {
    const known = this.#lanes.get(lane);
    if (known === undefined) return Number.NEGATIVE_INFINITY;
    return known.inFlight === undefined ? known.readyAtMs : Number.POSITIVE_INFINITY;
  }

  /**
   * Sends a request in a lane that is ready. `handle` gets the response, unless {@link forget} was called in between.
   * It returns whether the lane may send again at once; if not, the lane waits as after a failure.
   */
  send<A extends Api>(
    to: { readonly lane: string; readonly endpoint: Endpoint; readonly isLong?: true },
    api: A,
    request: MessageInput<A['request']>,
    handle: (answer: MessageOf<A['response']> | Failure) => boolean,
    options: Omit<SendOptions, 'timeoutMs'> = {},
  ): void {
    const lane = this.#lanes.get(to.lane) ?? { inFlight: undefined, readyAtMs: 0, failures: 0 };
    const token = {};
    lane.inFlight = token;
    this.#lanes.set(to.lane, lane);
    const timeoutMs = this.#options.requestTimeoutMs;
    const peers = to.isLong === true ? this.#ports.fetchPeers : this.#ports.peers;
    void peers.send(to.endpoint, api, request, { ...options, timeoutMs }).then(answer => {
      if (lane.inFlight !== token) return;
      lane.inFlight = undefined;
      if (!failed(answer)) {
        const isForeign = 'errorCode' in answer && answer['errorCode'] === Errors.INCONSISTENT_CLUSTER_ID;
        this.#events.peerAnswered(to.endpoint, isForeign);
      }
      if (handle(answer)) this.#clear(to.lane, lane);
      else this.#pause(lane);
      this.#events.answered();
    });
  }

  /** After a good response the lane is not needed, unless `handle` has sent the next request in it. */
  #clear(name: string, lane: Lane): void {
    lane.failures = 0;
    if (lane.inFlight === undefined && this.#lanes.get(name) === lane) this.#lanes.delete(name);
  }

  #pause(lane: Lane): void {
    const { retryBackoffMs } = this.#options;
    const pauseMs = backoffMs(++lane.failures, retryBackoffMs, retryBackoffMs * 2 ** MAX_DOUBLINGS);
    lane.readyAtMs = this.#ports.clock.monotonicMs() + pauseMs;
  }

  /** Called when the role changes: responses to earlier requests are ignored from now on. Backoffs stay. */
  forget(): void {
    for (const [name, lane] of this.#lanes) {
      if (lane.failures === 0) this.#lanes.delete(name);
      lane.inFlight = undefined;
    }
  }
}
