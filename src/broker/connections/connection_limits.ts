import { type RateWindow, SampledRate } from '../../handlers/quotas/sampled_rate.ts';
import { MAX_CONNECTIONS_OF_NODE, MAX_DOUBTED_CONNECTIONS } from '../../model/limits.ts';
import type { Clock, Logger, Network, Timer } from '../../model/ports.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import { MAX_INT } from '../../settings/setting.ts';
import { AddressLimits } from './address_limits.ts';

/** A connection that limits apply to. Each callback is called at most once, perhaps before `arrive` returns. */
export interface LimitedConnection {
  readonly host: string;
  readonly listenerName: string;
  /** Monotonic milliseconds. */
  readonly lastActiveMs: number;
  /** Called when the connection may be served. */
  admitted(): void;
  /** Called when the client may log in, but is not served otherwise yet. */
  tried(): void;
  /** Called when the connection must be closed, which may be after it was admitted. */
  refused(reason: string): void;
}

interface ConnectionLimitsOptions {
  readonly clock: Clock;
  readonly network: Pick<Network, 'addressesOf' | 'connectionBudget'>;
  readonly logger: Logger;
  readonly settings: () => BrokerSettings;
  /** Counts a connection for the quota of an address. @returns a throttle time above 0 if the quota is exceeded */
  readonly connected: (host: string) => number;
  readonly isKnownNode: (nodeId: number) => boolean;
}

/** A connection above a limit has this time to identify itself as another node's before it is refused. */
const DOUBT_MS = 1_000;
/** The same time if the client has to log in for that. */
const LOGIN_DOUBT_MS = 10_000;
/** All nodes that are not in the metadata share the limit of this id. */
const UNKNOWN_NODE = -1;
/** The client ids of Odradek's nodes, and of Kafka's fetchers and voters. */
const NODE_CLIENT_ID = /^(?:node|broker|raft-client)-(\d{1,10})(?:-|$)/;

/** The connections of one listener. */
class ListenerSlots {
  readonly rate: SampledRate;
  /** Number of admitted clients. */
  clients = 0;
  /** In the order of their arrival. */
  readonly waiting = new Set<LimitedConnection>();
  /** The time at which the rate limits admit the first waiting connection; undefined until it is counted for them. */
  dueMs: number | undefined;
  timer: Timer | undefined;

  constructor(window: RateWindow) {
    this.rate = new SampledRate(window);
  }
}

/**
 * Applies the connection limits. As in Kafka, new connections wait while `max.connections` or
 * `max.connection.creation.rate` is exceeded, for the broker or for their listener, and are refused above
 * `max.connections.per.ip`. They are also refused when clients have used up their share of the file descriptors.
 *
 * The limits do not apply to other brokers and controllers, which are recognized by the client id of their first request
 * on a listener that nodes use. If clients log in at that listener, the login has to show that it is a node. On others a
 * client could use such an id as well, so each node has at most {@link MAX_CONNECTIONS_OF_NODE} connections, and further
 * ones count as clients. If the brokers have a listener of their own, all of its connections are admitted, and the client
 * that was idle longest is closed in exchange, as in Kafka.
 *
 *     arrived → waiting → client → closed
 *             → doubted → node → closed
 *
 * A connection in any state before `closed` becomes `node` if its first request is from a node, or its login. A doubted
 * connection is above a limit, and is refused if its first request is from a client.
 */
export class ConnectionLimits {
  readonly #options: ConnectionLimitsOptions;
  readonly #listeners = new Map<string, ListenerSlots>();
  readonly #clients = new Set<LimitedConnection>();
  readonly #clientsByHost = new Map<string, number>();
  /** Connections that are refused unless they belong to a node, with the reason. */
  readonly #doubted = new Map<LimitedConnection, { readonly reason: string; readonly timer: Timer }>();
  /** Connections with the client id of a node that have not logged in yet, with that node. */
  readonly #claims = new Map<LimitedConnection, number>();
  readonly #nodeOf = new Map<LimitedConnection, number>();
  readonly #connectionsOfNode = new Map<number, number>();
  readonly #rate: SampledRate;
  readonly #addresses: AddressLimits;

  constructor(options: ConnectionLimitsOptions) {
    this.#options = options;
    this.#rate = new SampledRate(this.#window());
    this.#addresses = new AddressLimits(options);
  }

  arrive(connection: LimitedConnection): void {
    const shortage = this.#descriptorShortage();
    if (shortage !== undefined) {
      this.#doubt(connection, shortage);
      return;
    }
    const slots = this.#slotsOf(connection.listenerName);
    slots.waiting.add(connection);
    this.#admitWaiting(connection.listenerName);
    const mostWaiting = this.#options.settings().socketListenBacklogSize;
    if (slots.waiting.size <= mostWaiting || !slots.waiting.delete(connection)) return;
    this.#doubt(
      connection,
      `${mostWaiting} other connections to listener ${connection.listenerName} are waiting, as many as socket.listen.backlog.size allows`,
    );
  }

  /**
   * Called with the client id of a connection's first request, which tells nodes from clients.
   * @param isNode whether the client may be a node; undefined if it has to log in before that is known
   */
  introduced(connection: LimitedConnection, clientId: string, isNode: boolean | undefined): void {
    const doubt = this.#doubted.get(connection);
    if (doubt === undefined && !this.#isUsedByNodes(connection.listenerName)) return;
    const nodeId = isNode === false ? undefined : this.#claimedNode(clientId);
    if (nodeId === undefined) {
      if (doubt !== undefined) this.#refuse(connection, doubt.reason);
    } else if (isNode === true) {
      this.#becomeNode(connection, nodeId);
    } else {
      if (!this.#clients.has(connection)) {
        this.#remove(connection);
        this.#suspect(connection, doubt?.reason ?? 'there are too many connections', LOGIN_DOUBT_MS);
        connection.tried();
      }
      this.#claims.set(connection, nodeId);
    }
  }

  /** Called when the client of a connection has logged in. @param isNode whether its user is that of a node */
  loggedIn(connection: LimitedConnection, isNode: boolean): void {
    const nodeId = this.#claims.get(connection);
    this.#claims.delete(connection);
    const doubt = this.#doubted.get(connection);
    if (nodeId !== undefined && isNode) this.#becomeNode(connection, nodeId);
    else if (doubt !== undefined) this.#refuse(connection, doubt.reason);
  }

  #becomeNode(connection: LimitedConnection, nodeId: number): void {
    const isHeld = !this.#clients.has(connection);
    this.#remove(connection);
    this.#nodeOf.set(connection, nodeId);
    this.#connectionsOfNode.set(nodeId, (this.#connectionsOfNode.get(nodeId) ?? 0) + 1);
    if (isHeld) connection.admitted();
    else this.#admitAll();
  }

  /** Whether a connection belongs to another node, or is logging in as one. */
  isOfNode(connection: LimitedConnection): boolean {
    return this.#nodeOf.has(connection) || this.#claims.has(connection);
  }

  /** Called when a connection has ended. */
  left(connection: LimitedConnection): void {
    const wasClient = this.#clients.has(connection);
    this.#remove(connection);
    if (wasClient) this.#admitAll();
  }

  /** Applies changed limits: admits waiting connections, or closes clients. */
  changed(): void {
    this.#addresses.changed();
    this.#closeExcess();
    this.#admitAll();
  }

  #window(): RateWindow {
    const { quotaWindowNum, quotaWindowSizeSeconds } = this.#options.settings();
    return { samples: quotaWindowNum, sampleMs: quotaWindowSizeSeconds * 1000 };
  }

  #slotsOf(listenerName: string): ListenerSlots {
    let slots = this.#listeners.get(listenerName);
    if (slots === undefined) {
      slots = new ListenerSlots(this.#window());
      this.#listeners.set(listenerName, slots);
    }
    return slots;
  }

  #admitAll(): void {
    for (const name of this.#listeners.keys()) this.#admitWaiting(name);
  }

  /** Admits waiting connections in their order, as far as the limits allow. */
  #admitWaiting(listenerName: string): void {
    const slots = this.#slotsOf(listenerName);
    const { clock } = this.#options;
    for (const first of slots.waiting) {
      slots.dueMs ??= clock.monotonicMs() + this.#throttleMs(listenerName);
      const delayMs = slots.dueMs - clock.monotonicMs();
      if (delayMs > 0) {
        slots.timer ??= clock.startTimer(delayMs, () => {
          slots.timer = undefined;
          this.#admitWaiting(listenerName);
        });
        return;
      }
      if (!this.#hasRoom(listenerName)) return;
      slots.waiting.delete(first);
      slots.dueMs = undefined;
      const tooMany = this.#tooManyOf(first.host);
      if (tooMany === undefined) this.#admit(first);
      else this.#doubt(first, tooMany);
    }
  }

  #admit(connection: LimitedConnection): void {
    const { host, listenerName } = connection;
    this.#clients.add(connection);
    this.#slotsOf(listenerName).clients++;
    this.#clientsByHost.set(host, (this.#clientsByHost.get(host) ?? 0) + 1);
    connection.admitted();
    this.#closeExcess();
  }

  /** @returns the reason why there is no descriptor for a further client. Waiting connections hold one too. */
  #descriptorShortage(): string | undefined {
    const budget = this.#options.network.connectionBudget;
    let count = this.#clients.size;
    for (const { waiting } of this.#listeners.values()) count += waiting.size;
    if (budget === undefined || count < budget.clients) return undefined;
    return `clients have ${budget.clients} connections, as many as the limit of ${budget.limit} open files allows. Raise it (ulimit -n, or LimitNOFILE of systemd)`;
  }

  #hasRoom(listenerName: string): boolean {
    const { maxConnections, listeners } = this.#options.settings();
    const ofListener = listeners.find(each => each.name === listenerName)?.maxConnections ?? Infinity;
    if (this.#slotsOf(listenerName).clients >= ofListener) return false;
    return this.#clients.size < maxConnections || this.#isForBrokersAlone(listenerName);
  }

  /** Counts a connection for the rate limits of the broker and of its listener. @returns the time that it has to wait */
  #throttleMs(listenerName: string): number {
    const { maxConnectionCreationRate, listeners } = this.#options.settings();
    const ofListener = listeners.find(each => each.name === listenerName)?.maxConnectionCreationRate;
    const nowMs = this.#options.clock.monotonicMs();
    const excessMs = (rate: SampledRate, perSecond: number): number => {
      if (perSecond >= MAX_INT) return 0;
      rate.record(1, nowMs);
      return Math.min(rate.excessMs(perSecond, nowMs), this.#window().sampleMs);
    };
    return Math.max(
      excessMs(this.#slotsOf(listenerName).rate, ofListener ?? Infinity),
      this.#isForBrokersAlone(listenerName) ? 0 : excessMs(this.#rate, maxConnectionCreationRate),
    );
  }

  /** @returns the limit that a further connection of the address would exceed */
  #tooManyOf(host: string): string | undefined {
    const limit = this.#addresses.limitOf(host);
    if ((this.#clientsByHost.get(host) ?? 0) >= limit) {
      return `${host} already has ${limit} connections, as many as max.connections.per.ip allows`;
    }
    return this.#options.connected(host) > 0
      ? `${host} opens connections faster than its quota connection_creation_rate allows`
      : undefined;
  }

  /** Refuses a connection unless its first request arrives soon and is from a node. */
  #doubt(connection: LimitedConnection, reason: string): void {
    if (!this.#isUsedByNodes(connection.listenerName)) {
      connection.refused(reason);
      return;
    }
    this.#suspect(connection, reason, DOUBT_MS);
  }

  #suspect(connection: LimitedConnection, reason: string, delayMs: number): void {
    const timer = this.#options.clock.startTimer(delayMs, () => this.#refuse(connection, reason));
    this.#doubted.set(connection, { reason, timer });
    const maxDoubted = this.#options.network.connectionBudget?.doubted ?? MAX_DOUBTED_CONNECTIONS;
    for (const [oldest, doubt] of this.#doubted) {
      if (this.#doubted.size <= maxDoubted) return;
      this.#refuse(oldest, doubt.reason);
    }
  }

  #refuse(connection: LimitedConnection, reason: string): void {
    this.#remove(connection);
    connection.refused(reason);
  }

  /** @returns the node that a connection with this client id counts for; undefined if it counts as a client */
  #claimedNode(clientId: string): number | undefined {
    const claimed = NODE_CLIENT_ID.exec(clientId);
    if (claimed === null) return undefined;
    const nodeId = this.#options.isKnownNode(Number(claimed[1])) ? Number(claimed[1]) : UNKNOWN_NODE;
    return (this.#connectionsOfNode.get(nodeId) ?? 0) < MAX_CONNECTIONS_OF_NODE ? nodeId : undefined;
  }

  /** Closes clients above `max.connections`, starting with the one that was idle longest. */
  #closeExcess(): void {
    const { maxConnections } = this.#options.settings();
    const excess = this.#clients.size - maxConnections;
    if (excess <= 0) return;
    const idleFirst = [...this.#clients]
      .filter(({ listenerName }) => !this.#isForBrokersAlone(listenerName))
      .sort((left, right) => left.lastActiveMs - right.lastActiveMs);
    for (const client of idleFirst.slice(0, excess)) {
      this.#refuse(client, `there are more connections than max.connections=${maxConnections} allows`);
    }
  }

  #remove(connection: LimitedConnection): void {
    const { host, listenerName } = connection;
    this.#claims.delete(connection);
    const slots = this.#slotsOf(listenerName);
    const [first] = slots.waiting;
    if (slots.waiting.delete(connection) && first === connection) slots.dueMs = undefined;
    if (slots.waiting.size === 0) {
      slots.timer?.cancel();
      slots.timer = undefined;
    }
    this.#doubted.get(connection)?.timer.cancel();
    this.#doubted.delete(connection);
    if (this.#clients.delete(connection)) {
      slots.clients--;
      lessen(this.#clientsByHost, host);
    }
    const nodeId = this.#nodeOf.get(connection);
    if (nodeId === undefined) return;
    this.#nodeOf.delete(connection);
    lessen(this.#connectionsOfNode, nodeId);
  }

  #isUsedByNodes(listenerName: string): boolean {
    const { interBrokerListenerName, controllerListenerNames } = this.#options.settings();
    return listenerName === interBrokerListenerName || controllerListenerNames.includes(listenerName);
  }

  /** Whether this is the listener between brokers and clients have another one. */
  #isForBrokersAlone(listenerName: string): boolean {
    const { interBrokerListenerName, advertisedListeners } = this.#options.settings();
    return listenerName === interBrokerListenerName && advertisedListeners.length > 1;
  }
}

function lessen<Key>(counts: Map<Key, number>, key: Key): void {
  const left = (counts.get(key) ?? 1) - 1;
  if (left > 0) counts.set(key, left);
  else counts.delete(key);
}
