import { partitionKey } from '../client/topic_partition.ts';
import { type ApiHandler, type Handle, NoResponse } from '../handlers/api_handler.ts';
import type { ClientInfo, RequestContext } from '../handlers/request_context.ts';
import type { ProduceRequest, ProduceResponse } from '../messages/00_produce.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import { type ErrorCode, Errors } from '../model/error_codes.ts';
import { asPartitionIndex, asUuid } from '../model/ids.ts';
import type { Clock } from '../model/ports.ts';
import { wait } from '../model/wait.ts';
import { API_TABLE } from '../node/features/all_features.ts';
import type { Api } from '../protocol/schema.ts';
import type { ActiveFault, ClientRequest, Fault, RequestFilter } from './api.ts';
import { milliseconds } from './duration.ts';
import { warnOfUnknownKeys } from './helpers/options.ts';
import { shiftRecords } from './helpers/shift_batch.ts';
import { isConsuming, StaleConsumers } from './helpers/stale_consumers.ts';
import { UnsettledWrites } from './helpers/unsettled_writes.ts';
import { CLIENT_LISTENER, NODE_LISTENER } from './node_settings.ts';
import { refusal, withErrorCodes } from './refusal.ts';
import type { TestNode } from './test_node.ts';

/** Number of requests to keep. */
const MAX_REQUESTS = 10_000;
/** The client id of the cluster's own client. Nodes have ids of their own. */
export const OWN_CLIENT_ID = 'odradek-testing';
/** Each restore starts a new range of producer ids, because clients keep ids that the snapshot does not know. */
const PRODUCER_IDS_PER_RESTORE = 1_000_000_000n;
const FILTER_KEYS = ['api', 'broker', 'clientId', 'topic'];
/** These APIs need a complete answer, since it names nodes. Only the error codes in it are replaced. */
const READING = /^(Metadata|FindCoordinator|Describe|List(?!Offsets))/;

interface TrafficOptions {
  /** The time to add to the timestamps of new records. */
  readonly shiftMs: () => number;
  readonly image: () => MetadataImage | undefined;
}

/** Records the requests of clients, and applies faults to them. */
export class ClientTraffic {
  readonly #requests: ClientRequest[] = [];
  readonly #faults = new Set<RunningFault>();
  /** The latest client id on each connection. */
  readonly #clientIds = new WeakMap<ClientInfo, string>();
  readonly #consumers = new WeakSet<ClientInfo>();
  readonly #options: TrafficOptions;
  readonly unsettled = new UnsettledWrites();
  readonly stale = new StaleConsumers();
  #firstProducerId = 0n;
  #commitsHeld: Promise<unknown> | undefined;

  constructor(options: TrafficOptions) {
    this.#options = options;
  }

  restored(): void {
    this.#firstProducerId += PRODUCER_IDS_PER_RESTORE;
    this.unsettled.clear();
  }

  /** Delays commits of offsets until the work has ended. */
  async holdCommits(work: Promise<void>): Promise<void> {
    this.#commitsHeld = work.catch(() => {});
    try {
      await work;
    } finally {
      this.#commitsHeld = undefined;
    }
  }

  /** The handler of an API, with what restores, the clock and the helpers need from it. */
  #adapted({ api, handle }: ApiHandler): Handle<Api> {
    if (api.name === 'AllocateProducerIds') {
      return async (request, context, services) => {
        const answer = await handle(request, context, services);
        const { producerIdStart } = answer as { producerIdStart?: bigint };
        if (producerIdStart === undefined || context.client.listenerKind !== 'controller') return answer;
        return { ...answer, producerIdStart: producerIdStart + this.#firstProducerId } as Answer;
      };
    }
    if (api.name === 'EndTxn') {
      return async (request, context, services) => {
        const answer = await handle(request, context, services);
        this.unsettled.ended((request as unknown as { transactionalId: string }).transactionalId);
        return answer;
      };
    }
    if (api.name.endsWith('OffsetCommit')) {
      return (...call) => this.#commitsHeld?.then(() => handle(...call)) ?? handle(...call);
    }
    if (api.name !== 'Produce') return handle;
    return (request, context, services) => {
      const { acks, topicData } = request as unknown as ProduceRequest;
      for (const { name, topicId } of topicData) this.stale.written(this.#topicName(name, topicId));
      if (isOwn(context)) return handle(request, context, services);
      for (const { records } of topicData.flatMap(each => each.partitionData)) {
        if (records !== null) shiftRecords(records, this.#options.shiftMs());
      }
      const answer = handle(request, context, services);
      return acks === 1 ? this.#noteOffsets(answer) : answer;
    };
  }

  #topicName(name: string, id: string): string {
    return name || (this.#options.image()?.topics.byId(asUuid(id))?.name ?? '');
  }

  async #noteOffsets(pending: Answer | Promise<Answer>): Promise<Answer> {
    const answer = await pending;
    for (const { name, partitionResponses, topicId } of (answer as Partial<ProduceResponse>).responses ??
      []) {
      const topic = this.#topicName(name, topicId);
      for (const { baseOffset, errorCode, index } of partitionResponses) {
        if (errorCode === Errors.NONE)
          this.unsettled.appended(partitionKey({ topic, partition: asPartitionIndex(index) }), baseOffset);
      }
    }
    return answer;
  }

  #matches(request: ClientRequest, filter: RequestFilter): boolean {
    if (!matches(request, filter)) return false;
    const { topic } = filter;
    return (
      topic === undefined ||
      namesTopic(request.body, [topic, this.#options.image()?.topics.byName(topic)?.id ?? topic])
    );
  }

  /** The handlers of a broker. @param versions see ClusterOptions */
  handlers(
    broker: number,
    clock: Clock,
    versions: Readonly<Record<string, number | false>> = {},
  ): readonly ApiHandler[] {
    const offered = API_TABLE.filter(({ api }) => versions[api.name] !== false);
    return offered.map(original => {
      const handler = { ...original, handle: this.#adapted(original) };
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
      if (isConsuming(api.name)) this.#consumers.add(context.client);
      const seen = { broker, api: api.name, version: apiVersion, clientId, body: bodyOf(request) };
      this.#keep(seen);
      this.stale.observe(seen);
      const fault = this.#faultFor(seen);
      return fault === undefined
        ? handle(request, context, services)
        : fault.apply(clock, { api, apiVersion, handle: () => handle(request, context, services), request });
    };
  }

  #keep(request: ClientRequest): void {
    this.#requests.push(request);
    // Old requests are removed many at a time, because each removal moves all others.
    if (this.#requests.length >= 2 * MAX_REQUESTS) this.#requests.splice(0, MAX_REQUESTS);
  }

  #faultFor(request: ClientRequest): RunningFault | undefined {
    for (const fault of this.#faults) {
      if (this.#matches(request, fault.fault)) return fault;
    }
    return undefined;
  }

  requests(filter: RequestFilter): ClientRequest[] {
    warnOfUnknownKeys('requests', filter, FILTER_KEYS);
    return this.#requests.slice(-MAX_REQUESTS).filter(request => this.#matches(request, filter));
  }

  /** The names of the connected clients. */
  connected(nodes: readonly TestNode[], only?: 'consumers'): string[] {
    const names = new Set<string>();
    for (const { broker } of nodes) {
      for (const client of broker?.clients() ?? []) {
        if (client.listenerName === CLIENT_LISTENER && (only === undefined || this.#consumers.has(client)))
          names.add(this.#clientIds.get(client) ?? client.softwareName);
      }
    }
    return [...names];
  }

  /** @throws {TypeError} if the fault is invalid */
  fault(fault: Fault): ActiveFault {
    warnOfUnknownKeys('fault', fault, [...FILTER_KEYS, 'error', 'delay', 'drop', 'times']);
    const running = new RunningFault(fault, () => this.#faults.delete(running));
    this.#faults.add(running);
    return running;
  }

  heal(): void {
    this.#faults.clear();
  }
}

const isOwn = ({ client }: RequestContext): boolean =>
  client.listenerKind === 'controller' || client.listenerName === NODE_LISTENER;

/** Whether a request has the name or id of a topic in a field for topics. */
function namesTopic(value: unknown, names: readonly string[], isTopic = false): boolean {
  if (typeof value === 'string') return isTopic && names.includes(value);
  if (Array.isArray(value)) return value.some(each => namesTopic(each, names, isTopic));
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return false;
  return Object.entries(value).some(([key, inner]) =>
    namesTopic(inner, names, /topic/i.test(key) || (isTopic && key === 'name')),
  );
}

function matches(request: ClientRequest, { api, broker, clientId }: RequestFilter): boolean {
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
  readonly apiVersion: number;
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

  async #answer({ api, apiVersion, handle, request }: Handling): Promise<Answer> {
    if (this.fault.drop === true) {
      await handle();
      return new NoResponse({ closeReason: 'a fault of the test drops the answer' });
    }
    if (this.#code === undefined) return await handle();
    const how = { code: this.#code, version: apiVersion };
    if (READING.test(api.name)) return withErrorCodes(api, await handle(), how) as Answer;
    return refusal(api, request as Readonly<Record<string, unknown>>, how) as Answer;
  }
}
