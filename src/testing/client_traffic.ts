import { type ApiHandler, type Handle, NoResponse } from '../handlers/api_handler.ts';
import type { ClientInfo, RequestContext } from '../handlers/request_context.ts';
import { type ErrorCode, Errors } from '../model/error_codes.ts';
import type { Clock } from '../model/ports.ts';
import { wait } from '../model/wait.ts';
import { API_TABLE } from '../node/features/all_features.ts';
import type { Api } from '../protocol/schema.ts';
import type { ActiveFault, ClientRequest, Fault, RequestFilter } from './api.ts';
import { milliseconds } from './duration.ts';
import { CLIENT_LISTENER } from './node_settings.ts';
import { refusal } from './refusal.ts';
import type { TestNode } from './test_node.ts';

/** Number of requests to keep. */
const MAX_REQUESTS = 10_000;
/** The client id of the cluster's own client. Nodes have ids of their own. */
export const OWN_CLIENT_ID = 'odradek-testing';
const NODE_CLIENT_ID = /^node-\d+$/;
/** These APIs need a complete answer, since it names nodes. Only the error codes in it are replaced. */
const READING = /^(Metadata|FindCoordinator|Describe|List(?!Offsets))/;

/** Records the requests of clients, and applies faults to them. */
export class ClientTraffic {
  readonly #requests: ClientRequest[] = [];
  readonly #faults = new Set<RunningFault>();
  /** The latest client id on each connection. */
  readonly #clientIds = new WeakMap<ClientInfo, string>();

  /** The handlers of a broker. @param versions see ClusterOptions */
  handlers(
    broker: number,
    clock: Clock,
    versions: Readonly<Record<string, number | false>> = {},
  ): readonly ApiHandler[] {
    const offered = API_TABLE.filter(({ api }) => versions[api.name] !== false);
    return offered.map(handler => {
      const { lowest, highest } = handler.versions;
      const limit = versions[handler.api.name];
      const isNode = handler.listeners.every(kind => kind === 'controller');
      return {
        ...handler,
        versions: { lowest, highest: typeof limit === 'number' ? Math.min(highest, limit) : highest },
        handle: isNode ? handler.handle : this.#watched(handler, broker, clock),
      };
    });
  }

  #watched({ api, handle }: ApiHandler, broker: number, clock: Clock): Handle<Api> {
    return (request, context, services) => {
      if (isOwn(context)) return handle(request, context, services);
      const { apiVersion, clientId } = context;
      this.#clientIds.set(context.client, clientId);
      this.#keep({ broker, api: api.name, version: apiVersion, clientId, body: bodyOf(request) });
      const fault = this.#faultFor({ broker, api: api.name, clientId });
      return fault === undefined
        ? handle(request, context, services)
        : fault.apply(clock, { api, handle: () => handle(request, context, services), request });
    };
  }

  #keep(request: ClientRequest): void {
    this.#requests.push(request);
    // Old requests are removed many at a time, because each removal moves all others.
    if (this.#requests.length >= 2 * MAX_REQUESTS) this.#requests.splice(0, MAX_REQUESTS);
  }

  #faultFor(request: Required<RequestFilter>): RunningFault | undefined {
    for (const fault of this.#faults) {
      if (matches(request, fault.fault)) return fault;
    }
    return undefined;
  }

  requests(filter: RequestFilter): ClientRequest[] {
    return this.#requests.slice(-MAX_REQUESTS).filter(request => matches(request, filter));
  }

  /** The names of the connected clients. */
  connected(nodes: readonly TestNode[]): string[] {
    const names = new Set<string>();
    for (const { broker } of nodes) {
      for (const client of broker?.clients() ?? []) {
        if (client.listenerName === CLIENT_LISTENER)
          names.add(this.#clientIds.get(client) ?? client.softwareName);
      }
    }
    return [...names];
  }

  /** @throws {TypeError} if the fault is invalid */
  fault(fault: Fault): ActiveFault {
    const running = new RunningFault(fault, () => this.#faults.delete(running));
    this.#faults.add(running);
    return running;
  }

  heal(): void {
    this.#faults.clear();
  }
}

const isOwn = ({ client, clientId }: RequestContext): boolean =>
  client.listenerKind === 'controller' || clientId === OWN_CLIENT_ID || NODE_CLIENT_ID.test(clientId);

function matches(request: Required<RequestFilter>, { api, broker, clientId }: RequestFilter): boolean {
  return (
    (api === undefined || api === request.api) &&
    (broker === undefined || broker === request.broker) &&
    (clientId === undefined || clientId === request.clientId)
  );
}

/** Copies a request without its records, because its buffers are reused. */
function bodyOf(request: unknown): ClientRequest['body'] {
  return copy(request) as ClientRequest['body'];
}

function copy(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value);
  if (Array.isArray(value)) return value.map(copy);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([name]) => name !== 'records')
      .map(([name, inner]) => [name, copy(inner)]),
  );
}

type Answer = Awaited<ReturnType<Handle<Api>>>;

interface Handling {
  readonly api: Api;
  readonly request: unknown;
  readonly handle: () => Answer | Promise<Answer>;
}

class RunningFault implements ActiveFault {
  readonly fault: Fault;
  readonly #code: ErrorCode | undefined;
  readonly #delayMs: number;
  readonly #end: () => void;
  count = 0;

  constructor(fault: Fault, end: () => void) {
    const { api, delay, drop, error, times = Infinity } = fault;
    if (!API_TABLE.some(handler => handler.api.name === api)) {
      throw new TypeError(
        `There is no API "${api}": the names are Kafka's, such as Produce, Fetch and JoinGroup`,
      );
    }
    if (error !== undefined && !Object.hasOwn(Errors, error)) {
      throw new TypeError(`There is no error "${error}": the names are Kafka's, such as NOT_ENOUGH_REPLICAS`);
    }
    if (error === undefined && drop !== true && delay === undefined) {
      throw new TypeError('A fault needs one of error, delay and drop');
    }
    if (error !== undefined && drop === true) throw new TypeError('A fault cannot have both error and drop');
    if (!(times >= 1)) throw new TypeError(`times is ${times}: use a number from 1`);
    this.fault = fault;
    this.#code = error === undefined ? undefined : Errors[error as keyof typeof Errors];
    this.#delayMs = delay === undefined ? 0 : milliseconds(delay);
    this.#end = end;
  }

  remove(): void {
    this.#end();
  }

  async apply(clock: Clock, handling: Handling): Promise<Answer> {
    this.count++;
    if (this.count >= (this.fault.times ?? Infinity)) this.#end();
    const answer = await this.#answer(handling);
    if (this.#delayMs > 0) {
      await wait(clock, this.#delayMs);
    }
    return answer;
  }

  async #answer({ api, handle, request }: Handling): Promise<Answer> {
    if (this.fault.drop === true) {
      await handle();
      return new NoResponse({ closeReason: 'a fault of the test drops the answer' });
    }
    if (this.#code === undefined) return await handle();
    if (!READING.test(api.name)) {
      return refusal(api, request as Readonly<Record<string, unknown>>, this.#code) as Answer;
    }
    return withCodes(await handle(), this.#code) as Answer;
  }
}

/** Replaces all error codes in an answer. */
function withCodes(value: unknown, code: number): unknown {
  if (Array.isArray(value)) return value.map(each => withCodes(each, code));
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => [
      name,
      name === 'errorCode' ? code : withCodes(inner, code),
    ]),
  );
}
