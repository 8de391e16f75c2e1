import type { Controller } from '../../controller/controller.ts';
import type { ApiHandler } from '../../handlers/api_handler.ts';
import type { BrokerServices } from '../../handlers/broker_services.ts';
import type {
  ControllerChannel,
  ControllerNode,
  ForwardedRequest,
} from '../../handlers/controller_channel.ts';
import type { ClientInfo, RequestContext } from '../../handlers/request_context.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { type Offset, offsetAfter } from '../../model/ids.ts';
import type { Clock } from '../../model/ports.ts';
import { ANONYMOUS } from '../../model/principal.ts';
import type { Endpoint } from '../../peers/peer_sender.ts';
import { decode, encodeToBuffer } from '../../protocol/codec.ts';
import type { Api, Message, MessageInput, MessageOf } from '../../protocol/schema.ts';
import { unlessTooLong } from '../../protocol/string_too_long.ts';
import type { KraftNode } from '../../raft/kraft_node.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import type { RemoteController } from './remote_controller.ts';

/** The pause between two attempts. A change of the quorum's leader ends it earlier. */
const RETRY_MS = 50;
/** A client's request fails after this time without an active controller: clients wait 30 s by default. */
const FORWARD_TIMEOUT_MS = 25_000;
/** When a controller is replaced, its response may still arrive within this time. */
const LATE_ANSWER_MS = 50;
/** A client gets its response after this time even if this node has not applied the change yet. */
const CATCH_UP_MS = 2_000;

interface ActiveControllerChannelOptions {
  readonly quorum: () => KraftNode;
  /** @returns undefined at a node without the controller role */
  readonly controller: () => Controller | undefined;
  readonly remote: RemoteController;
  readonly clock: Clock;
  readonly settings: () => Pick<BrokerSettings, 'controllerSocketTimeoutMs'>;
  /** The handlers also answer requests that this node sends to its own controller. */
  readonly handlers: readonly ApiHandler[];
  readonly services: () => BrokerServices;
  /** The offset of the last metadata record that this node has applied. */
  readonly metadataOffset: () => Offset;
}

/** A request to the active controller: `here` if this node has it, `there` if another node has it. */
interface Attempt<Response> {
  here(node: ControllerNode): Promise<Response | Failure>;
  there(endpoint: Endpoint, timeoutMs: number): Promise<Response | Failure>;
}

/**
 * Sends requests to the active controller, which may be this node's own. Requests wait while there is none. A request
 * whose controller stops before it responds goes to the next one, so it may be executed twice, as in Kafka.
 */
export class ActiveControllerChannel implements ControllerChannel {
  readonly #options: ActiveControllerChannelOptions;
  readonly #handlers: ReadonlyMap<number, ApiHandler>;
  /** Callbacks for the next change of the quorum's leader or of the metadata. */
  readonly #waiting = new Set<() => void>();
  /** Callbacks of requests to another node, for a change of the quorum's leader before the response. */
  readonly #asking = new Set<() => void>();
  #isClosed = false;

  constructor(options: ActiveControllerChannelOptions) {
    this.#options = options;
    this.#handlers = new Map(options.handlers.map(handler => [handler.api.key, handler]));
  }

  /** Called when the quorum has another leader, or none. */
  leaderChanged(): void {
    for (const lookAgain of [...this.#asking]) lookAgain();
    this.metadataChanged();
  }

  /** Called when this node has applied more metadata. */
  metadataChanged(): void {
    for (const wake of [...this.#waiting]) wake();
  }

  async decideHere<Response>(
    decide: (here: ControllerNode) => Response | Failure | Promise<Response | Failure>,
  ): Promise<Response | Failure> {
    const here = this.#here;
    if (here !== undefined) return await decide(here);
    return new Failure(Errors.NOT_CONTROLLER, 'This node is not the active controller');
  }

  /** This node, while it is the active controller. */
  get #here(): ControllerNode | undefined {
    const controller = this.#options.controller();
    if (controller?.isActive !== true) return undefined;
    const quorum = this.#options.quorum();
    if (quorum.hasEnded) return undefined;
    const { audit, authorizer, quotas } = this.#options.services();
    return { controller, quorum, quotas, authorizer, audit };
  }

  async forward<A extends Api>(
    api: A,
    { request, context, decide }: ForwardedRequest<A>,
  ): Promise<MessageInput<A['response']> | Failure> {
    return await this.#untilDecided(FORWARD_TIMEOUT_MS, {
      here: async node => await decide(node, request, context),
      there: async (endpoint, timeoutMs) =>
        // A decoded response has every field, so it can be encoded again.
        (await this.#options.remote.forward(endpoint, api, { request, context, timeoutMs })) as
          | MessageInput<A['response']>
          | Failure,
    });
  }

  async send<A extends Api>(
    api: A,
    request: MessageInput<A['request']>,
    timeoutMs: number,
  ): Promise<MessageOf<A['response']> | Failure> {
    const handler = this.#handlers.get(api.key)!;
    const { remote } = this.#options;
    const apiVersion = handler.versions.highest;
    const context = { handler, apiVersion, clientId: '', client: THIS_NODE };
    return await this.#untilDecided(timeoutMs, {
      here: async () => await this.#handleHere(handler, api, { request, context }),
      there: async (endpoint, leftMs) => await remote.send(endpoint, api, { request, timeoutMs: leftMs }),
    });
  }

  /** Handles a request of this node as if it had come over a connection. */
  async #handleHere<A extends Api>(
    handler: ApiHandler,
    api: A,
    { request, context }: { readonly request: MessageInput<A['request']>; readonly context: RequestContext },
  ): Promise<MessageOf<A['response']> | Failure> {
    const { apiVersion } = context;
    const decoded = asReceived(api.request, apiVersion, request);
    if (failed(decoded)) return decoded;
    const forwarded = { isNotController: false };
    const answer = await handler.handle(decoded, { ...context, forwarded }, this.#options.services());
    if (forwarded.isNotController) return notController();
    return asReceived(api.response, apiVersion, answer as never);
  }

  async caughtUp(): Promise<boolean> {
    const { metadataOffset, clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + CATCH_UP_MS;
    const offset = await this.#committedOffset();
    if (failed(offset)) return false;
    while (metadataOffset() < offset && clock.monotonicMs() < deadlineMs && !this.#isClosed) {
      await this.#news(Math.max(1, deadlineMs - clock.monotonicMs()));
    }
    return metadataOffset() >= offset;
  }

  /** Not the last offset that the active controller has applied: if its disk is slow, other nodes are ahead of it. */
  async #committedOffset(): Promise<Offset | Failure> {
    const { highWatermark, leaderEndpoint } = this.#options.quorum();
    if (this.#here !== undefined && highWatermark !== undefined) return offsetAfter(highWatermark, -1);
    if (leaderEndpoint === undefined) return notController();
    return await this.#options.remote.committedOffset(leaderEndpoint, CATCH_UP_MS);
  }

  /** Sends nothing from now on. Waiting requests fail. */
  close(): void {
    this.#isClosed = true;
    this.#options.remote.close();
    this.leaderChanged();
  }

  /** Repeats an attempt until an active controller answers or the timeout is over. */
  async #untilDecided<Response>(timeoutMs: number, attempt: Attempt<Response>): Promise<Response | Failure> {
    const { clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    for (;;) {
      const leftMs = deadlineMs - clock.monotonicMs();
      const result = await this.#try(attempt, Math.max(1, leftMs));
      const mayRetry = failed(result) && RETRIABLE.has(result.code);
      const pauseMs = Math.min(RETRY_MS, deadlineMs - clock.monotonicMs());
      if (!mayRetry || pauseMs <= 0 || this.#isClosed) return result;
      await this.#news(pauseMs);
      // The pause comes first, because some callers try again at once.
      if (this.#options.quorum().hasLostTrack) return result;
    }
  }

  async #try<Response>(attempt: Attempt<Response>, timeoutMs: number): Promise<Response | Failure> {
    const here = this.#here;
    if (here !== undefined) return await attempt.here(here);
    const { leaderEndpoint, leaderAndEpoch } = this.#options.quorum();
    if (leaderEndpoint === undefined) return notController();
    return await new Promise(resolve => {
      const lookAgain = () => {
        if (this.#options.quorum().leaderAndEpoch.epoch === leaderAndEpoch.epoch && !this.#isClosed) return;
        this.#asking.delete(lookAgain);
        this.#options.clock.startTimer(LATE_ANSWER_MS, () => resolve(notController()));
      };
      this.#asking.add(lookAgain);
      const { controllerSocketTimeoutMs } = this.#options.settings();
      void attempt.there(leaderEndpoint, Math.min(timeoutMs, controllerSocketTimeoutMs)).then(answer => {
        this.#asking.delete(lookAgain);
        resolve(answer);
      });
    });
  }

  /** Resolves when the quorum's leader or the metadata has changed, or after the timeout. */
  #news(timeoutMs: number): Promise<void> {
    return new Promise(resolve => {
      const wake = () => {
        timer.cancel();
        this.#waiting.delete(wake);
        resolve();
      };
      const timer = this.#options.clock.startTimer(timeoutMs, wake);
      this.#waiting.add(wake);
    });
  }
}

/** A message with all of its fields, as another node would get it. */
function asReceived<M extends Message>(
  message: M,
  version: number,
  value: MessageInput<M>,
): MessageOf<M> | Failure {
  return unlessTooLong(() => decode(message, version, encodeToBuffer(message, version, value)));
}

/** Errors after which another attempt may reach the active controller. */
const RETRIABLE: ReadonlySet<number> = new Set([Errors.NOT_CONTROLLER, Errors.NETWORK_EXCEPTION]);

function notController(): Failure {
  return new Failure(Errors.NOT_CONTROLLER, 'The quorum has no active controller at the moment');
}

/** This node as a client of its own controller. */
const THIS_NODE: ClientInfo = {
  connectionId: 'local',
  listenerName: '',
  listenerKind: 'controller',
  host: '',
  principal: ANONYMOUS,
  isThisNode: true,
  softwareName: 'odradek',
  softwareVersion: '',
};
