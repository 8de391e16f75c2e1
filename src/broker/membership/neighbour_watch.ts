import type { PeerLiveness } from '../../handlers/cluster/peer_liveness.ts';
import type { BrokerRegistration } from '../../metadata/image/broker_registration.ts';
import type { MetadataDelta } from '../../metadata/image/metadata_delta.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import type { MetadataSubscriber } from '../../metadata/metadata_publisher.ts';
import type { NodeId } from '../../model/ids.ts';
import { STALL_MS } from '../../model/stalls.ts';
import { wait } from '../../model/wait.ts';
import type { PeerConnectionOptions } from '../../peers/peer_connection.ts';
import { endpointOfNode } from '../../peers/peer_sender.ts';
import { NeighbourLink } from './neighbour_link.ts';

interface NeighbourWatchOptions extends PeerConnectionOptions {
  readonly nodeId: NodeId;
  /** `inter.broker.listener.name`. */
  readonly listenerName: () => string;
}

/** Clients have refreshed their metadata by this time. Kafka lists a dead broker for longer, until its session ends. */
const REMEMBERED_MS = 5_000;
/** Limits the checks of other brokers to a thousand a second, however many requests clients send. */
const ROUND_MS_PER_NEIGHBOUR = 1;

/**
 * Checks that the processes of other brokers are alive ({@link NeighbourLink}), so that clients are not sent to a broker
 * that has just died and is not fenced yet ({@link PeerLiveness}).
 *
 * It is not enough to watch for closed connections. When a process is killed, the system closes its connections one after
 * the other: a client may lose its connection, and ask this broker for the new leader, while this broker's own connection
 * still seems open. So every request for leaders starts a round of checks. A broker that answers such a check was alive
 * after the client had lost its connection.
 */
export class NeighbourWatch implements MetadataSubscriber, PeerLiveness {
  readonly #options: NeighbourWatchOptions;
  /** One for each other broker that is not fenced. */
  readonly #links = new Map<NodeId, NeighbourLink>();
  /** The times at which brokers were fenced or unregistered without a clean shutdown. */
  readonly #lostMs = new Map<NodeId, number>();
  #image: MetadataImage | undefined;
  /** Callbacks for the moment when no leader is doubtful any more. */
  #waiting: (() => void)[] = [];
  /** The present round of checks. */
  #round: Promise<void> | undefined;
  /** The round after the present one, for requests that arrived since that one began. */
  #nextRound: Promise<void> | undefined;

  constructor(options: NeighbourWatchOptions) {
    this.#options = options;
  }

  confirmed(): Promise<void> | undefined {
    return this.#links.size === 0 ? undefined : this.#makeCertain();
  }

  async #makeCertain(): Promise<void> {
    await this.#checkAll();
    if (this.#isInDoubt) await new Promise<void>(resolve => this.#waiting.push(resolve));
  }

  /** Resolves when every broker has been checked after this call. */
  #checkAll(): Promise<void> {
    if (this.#round === undefined) return this.#begin();
    this.#nextRound ??= this.#round.then(() => this.#begin());
    return this.#nextRound;
  }

  #begin(): Promise<void> {
    this.#nextRound = undefined;
    const links = [...this.#links.values()];
    const checked = Promise.all(links.map(link => link.check())).then(() => {});
    const pause = wait(this.#options.clock, links.length * ROUND_MS_PER_NEIGHBOUR);
    const round = Promise.all([checked, pause]).then(() => {
      if (this.#nextRound === undefined) this.#round = undefined;
    });
    this.#round = round;
    return checked;
  }

  /** Whether the metadata may name a dead broker as a leader. */
  get #isInDoubt(): boolean {
    for (const [id, link] of this.#links) {
      if (link.isDoubtful && this.#image?.topics.hasLeader(id) === true) return true;
    }
    return false;
  }

  /** The brokers that have not answered for seconds, although they are not fenced. */
  get silentBrokers(): NodeId[] {
    return [...this.#links].flatMap(([id, link]) => (link.silentMs >= STALL_MS ? id : []));
  }

  /** Checks the brokers that lead something. A link that gets no answer goes on trying, also after a demotion. */
  checkLeaders(): void {
    for (const [id, link] of this.#links) if (this.#image?.topics.hasLeader(id) === true) void link.check();
  }

  wasRecentlyAlive(id: NodeId): boolean {
    const lostMs = this.#lostMs.get(id);
    return lostMs !== undefined && this.#options.clock.monotonicMs() - lostMs < REMEMBERED_MS;
  }

  metadataChanged({ brokers }: MetadataDelta, image: MetadataImage): void {
    this.#image = image;
    for (const [id, { before, after }] of brokers) {
      if (before?.fenced === false && !(after ?? before).inControlledShutdown && after?.fenced !== false)
        this.#lostMs.set(id, this.#options.clock.monotonicMs());
      if (after?.fenced === false) this.#lostMs.delete(id);
      this.#update(id, image.cluster.brokers.get(id));
    }
    this.#decided();
  }

  #update(id: NodeId, broker: BrokerRegistration | undefined): void {
    if (id === this.#options.nodeId) return;
    const known = this.#links.get(id);
    const isAlive = broker?.fenced === false;
    if (known !== undefined && (!isAlive || known.epoch !== broker.epoch)) {
      known.close();
      this.#links.delete(id);
    }
    if (!isAlive || this.#links.has(id)) return;
    const name = this.#options.listenerName();
    const endpoint = broker.listeners.find(listener => listener.name === name);
    if (endpoint === undefined) return;
    const run = { endpoint: endpointOfNode(id, endpoint), epoch: broker.epoch };
    this.#links.set(id, new NeighbourLink(this.#options, run, () => this.#decided()));
  }

  #decided(): void {
    if (this.#waiting.length === 0 || this.#isInDoubt) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve();
  }

  close(): void {
    for (const link of this.#links.values()) link.close();
    this.#links.clear();
    this.#decided();
  }
}
