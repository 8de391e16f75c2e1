import type { ClientInfo } from '../../handlers/request_context.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { type MemoryLimits, memoryBudgets } from '../../model/memory_budgets.ts';
import {
  type Clock,
  type Connection,
  type ConnectionHandler,
  type Listener,
  type ListenerTls,
  type Logger,
  type Network,
  NetworkError,
} from '../../model/ports.ts';
import { ANONYMOUS } from '../../model/principal.ts';
import type { TlsSettings } from '../../model/security.ts';
import { wait } from '../../model/wait.ts';
import type { FrameLimits } from '../../protocol/frame_assembler.ts';
import { MIN_REQUEST_BYTES } from '../../protocol/framing.ts';
import type { ListenerKind } from '../../protocol/schema.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import type { ListenerSasl } from '../../settings/listener_security.ts';
import type { LoginGate } from '../authentication/login_gate.ts';
import type { Logins } from '../authentication/logins.ts';
import type { LoopWatch } from '../loop_watch.ts';
import type { RequestDispatcher } from '../requests/request_dispatcher.ts';
import { RequestMemory } from '../requests/request_memory.ts';
import { ClientConnection } from './client_connection.ts';
import { ClientTurns } from './client_turns.ts';
import { ClosingLog } from './closing_log.ts';
import { ConnectionLimits, type LimitedConnection } from './connection_limits.ts';
import { ListenerTraffic } from './listener_traffic.ts';

interface ListenersOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly settings: () => BrokerSettings;
  readonly loop: LoopWatch;
  readonly logins: Logins;
  readonly memory?: MemoryLimits | undefined;
  /** Counts a connection for the quota of an address. @returns a throttle time above 0 if the quota is exceeded */
  readonly connected: (host: string) => number;
  /** Whether the cluster has a broker or controller with this id. */
  readonly isKnownNode: (nodeId: number) => boolean;
  /** Called when a connection has ended. */
  readonly closed: (connectionId: string, isByClient: boolean) => void;
}

interface ListenerPlace {
  readonly name: string;
  readonly kind: ListenerKind;
  readonly host: string;
  /** 0 for any free port. */
  readonly port: number;
  /** Undefined without TLS. */
  readonly tls?: TlsSettings | undefined;
  /** Undefined if clients do not log in with SASL. */
  readonly sasl?: ListenerSasl | undefined;
}

interface AcceptOptions {
  readonly place: ListenerPlace;
  readonly traffic: ListenerTraffic;
  readonly dispatcher: Pick<RequestDispatcher, 'accept'>;
}

interface ServedConnection extends LimitedConnection {
  readonly handler: ClientConnection;
  /** Whether the connection limits allow it. */
  isAdmitted: boolean;
  /** Whether it may log in before that. */
  isTried: boolean;
  /** Set if the client has to log in with SASL. */
  readonly gate: LoginGate | undefined;
}

/** A warning about a blocked event loop names up to this number of requests, if it is unclear which one blocked it. */
const MAX_NAMED_REQUESTS = 5;
const DRAIN_POLL_MS = 5;

/** The listeners of a node and their connections. */
export class Listeners {
  readonly turns: ClientTurns;
  readonly #options: ListenersOptions;
  /** By name. */
  readonly #open = new Map<string, Listener>();
  readonly #connections = new Set<ServedConnection>();
  readonly #limits: ConnectionLimits;
  readonly #closings: ClosingLog;
  readonly #memory: RequestMemory;
  /** The kinds of listeners whose requests are answered. Requests to others wait. */
  readonly #serving = new Set<ListenerKind>();
  readonly #traffic = new Map<string, ListenerTraffic>();
  /** Number of connections since the start. */
  #arrived = 0;

  constructor(options: ListenersOptions) {
    this.#options = options;
    this.turns = new ClientTurns(options.clock);
    this.#limits = new ConnectionLimits(options);
    options.loop.underWay = () =>
      Array.from(this.#connections, ({ handler }) => handler.underWay)
        .flat()
        .slice(0, MAX_NAMED_REQUESTS);
    this.#closings = new ClosingLog(options.clock, options.logger);
    const { queuedMaxRequestBytes } = options.settings();
    this.#memory = new RequestMemory(
      queuedMaxRequestBytes > 0 ? queuedMaxRequestBytes : memoryBudgets(options.memory).requestBytes,
    );
  }

  /** Number of admitted connections. */
  get connectionCount(): number {
    let count = 0;
    for (const { accepted, closed } of this.#traffic.values()) count += accepted - closed;
    return count;
  }

  get traffic(): Iterable<ListenerTraffic> {
    return this.#traffic.values();
  }

  /** The clients of all admitted connections. */
  *clients(): Iterable<ClientInfo> {
    for (const { handler, isAdmitted } of this.#connections) if (isAdmitted) yield handler.client;
  }

  /** The clients that are no nodes. */
  *applications(): Iterable<ClientInfo> {
    for (const served of this.#connections) if (!this.#limits.isOfNode(served)) yield served.handler.client;
  }

  /** Applies changed connection limits. */
  limitsChanged(): void {
    this.#limits.changed();
  }

  /** @returns the port, or a failure if the node can't listen at the address */
  async open(place: ListenerPlace, dispatcher: Pick<RequestDispatcher, 'accept'>): Promise<number | Failure> {
    const { host, port, name } = place;
    const traffic = this.#traffic.get(name) ?? new ListenerTraffic(name);
    this.#traffic.set(name, traffic);
    try {
      const accept = (connection: Connection) => this.#accept(connection, { place, traffic, dispatcher });
      const listener = await this.#options.network.listen(host, port, accept, place.tls);
      this.#open.set(name, listener);
      return listener.port;
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error;
      const why =
        error.code === 'EADDRINUSE'
          ? 'another process uses the port. Stop that process, or set another port in listeners'
          : error.message;
      return new Failure(
        Errors.INVALID_CONFIG,
        `Cannot listen on ${host}:${port} (listener ${name}): ${why}`,
      );
    }
  }

  /** The certificates of a listener; undefined without TLS. */
  tlsOf(name: string): ListenerTls | undefined {
    return this.#open.get(name)?.tls;
  }

  /** Closes a listener and its connections. */
  async close(name: string): Promise<void> {
    const listener = this.#open.get(name);
    this.#open.delete(name);
    await listener?.close();
    for (const { handler, listenerName } of [...this.#connections])
      if (listenerName === name) handler.drain();
  }

  /** Answers requests to listeners of this kind from now on. */
  serve(kind: ListenerKind): void {
    this.#serving.add(kind);
    for (const connection of this.#connections) this.#release(connection);
  }

  /** Lets new connections wait again until {@link serve}. */
  hold(kind: ListenerKind): void {
    this.#serving.delete(kind);
  }

  #accept(connection: Connection, { place, traffic, dispatcher }: AcceptOptions): ConnectionHandler {
    const { clock, logger, logins, settings } = this.#options;
    this.#arrived++;
    const host = connection.remoteHost;
    const remote = `${host}:${connection.remotePort}`;
    const client: ClientInfo = {
      connectionId: `${place.name}-${this.#arrived}`,
      listenerName: place.name,
      listenerKind: place.kind,
      host,
      principal: ANONYMOUS,
      softwareName: 'unknown',
      softwareVersion: 'unknown',
      sendsFiles: connection.sendsFiles,
    };
    const { socketRequestMaxBytes, connectionsMaxIdleMs } = settings();
    const requestLimits: FrameLimits = { minBytes: MIN_REQUEST_BYTES, maxBytes: socketRequestMaxBytes };
    const rejected = (reason: string) =>
      this.#closings.closed({ reason, listener: place.name, host }, { remote });
    const accept = (frame: Buffer, from: ClientInfo) => dispatcher.accept(frame, from);
    const gate = logins.gateFor(place.sasl, {
      client,
      traffic,
      accept,
      limited: isLoggedIn => handler.limit(isLoggedIn ? requestLimits : gate!.limits),
      loggedIn: () => this.#limits.loggedIn(served, logins.isNode(client)),
      close: reason => served.refused(reason),
    });
    const handler = new ClientConnection(connection, {
      client,
      limits: gate?.limits ?? requestLimits,
      clock,
      logger: logger.with({ connection: client.connectionId, remote }),
      memory: this.#memory,
      turns: this.turns,
      isOfNode: () => this.#limits.isOfNode(served),
      loop: this.#options.loop,
      traffic,
      maxIdleMs: connectionsMaxIdleMs,
      isHeld: true,
      accept: gate === undefined ? accept : frame => gate.accept(frame),
      introduced: clientId => {
        const problem = gate === undefined ? logins.identify(connection, client) : undefined;
        if (problem !== undefined) served.refused(problem);
        else
          this.#limits.introduced(served, clientId, gate === undefined ? logins.isNode(client) : undefined);
      },
      held: gate && (bytes => gate.held(bytes)),
      rejected,
      onClosed: isByClient => {
        if (served.isAdmitted) traffic.closed++;
        gate?.closed();
        this.#connections.delete(served);
        this.#limits.left(served);
        // Clients give up a node that stands still, and its watchdog ends their connections as if they had.
        this.#options.closed(client.connectionId, isByClient && !this.#options.loop.hasJustStood);
      },
    });
    const served: ServedConnection = {
      host,
      listenerName: place.name,
      handler,
      isAdmitted: false,
      isTried: false,
      gate,
      get lastActiveMs() {
        return handler.lastActiveMs;
      },
      admitted: () => {
        served.isAdmitted = true;
        traffic.accepted++;
        this.#release(served);
      },
      tried: () => {
        served.isTried = true;
        this.#release(served);
      },
      refused: reason => {
        traffic.refused++;
        rejected(reason);
        handler.destroy();
      },
    };
    this.#connections.add(served);
    this.#limits.arrive(served);
    return handler;
  }

  /** Answers the requests of a connection if it is admitted and its kind of listener is served. */
  #release({ gate, handler, isAdmitted, isTried }: ServedConnection): void {
    if (!(isAdmitted || isTried) || !this.#serving.has(handler.client.listenerKind)) return;
    gate?.opened();
    handler.release();
  }

  /** Closes the listeners but not their connections. */
  async stopAccepting(): Promise<void> {
    const listeners = [...this.#open.values()];
    this.#open.clear();
    await Promise.all(listeners.map(listener => listener.close()));
  }

  /** Closes each connection when its requests in flight are answered, and all that are left after `timeoutMs`. */
  async drain(timeoutMs: number): Promise<void> {
    const { clock } = this.#options;
    for (const { handler } of [...this.#connections]) handler.drain();
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    while (this.#connections.size > 0 && clock.monotonicMs() < deadlineMs) {
      await wait(clock, DRAIN_POLL_MS);
    }
    for (const { handler } of [...this.#connections]) handler.destroy();
    this.#closings.stop();
  }
}
