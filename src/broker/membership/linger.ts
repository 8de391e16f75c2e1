import type { ClientInfo } from '../../handlers/request_context.ts';
import type { TopicsImage } from '../../metadata/image/topics_image.ts';
import type { NodeId } from '../../model/ids.ts';

/** @platformatic/kafka repeats a refused fetch at the same broker a second later, and gives up if that one is gone. */
const FOR_FETCHES_MS = 2_000;
/**
 * kafkajs asks its old coordinator for metadata while it rejoins. If that fails, it leaves out SyncGroup, and its group
 * waits until it commits or the rebalance times out.
 */
const FOR_REJOINS_MS = 1_000;

interface LingerOptions {
  readonly nodeId: NodeId;
  /** `controlled.shutdown.linger.ms`. */
  readonly limitMs: () => number;
  readonly topics: () => Pick<TopicsImage, 'hasLeader'>;
  /** Whether another broker serves, and is not shutting down. */
  readonly hasSuccessor: () => boolean;
  /** The open connections, without those of other nodes. */
  readonly clients: () => Iterable<Pick<ClientInfo, 'hasCoordinatorHere' | 'isConsumer'>>;
}

/**
 * Keeps a broker that shuts down in service after it has handed its partitions over, until its consumers have been
 * sent to the successors. kafkajs looks for another coordinator only when the old one tells it to.
 */
export class Linger {
  readonly #options: LingerOptions;
  #startedMs: number | undefined;
  /** The last time at which the broker was seen to lead. */
  #ledMs = Number.NEGATIVE_INFINITY;
  /** The last time at which a member was seen to take the broker for its coordinator. */
  #coordinatedMs = Number.NEGATIVE_INFINITY;

  constructor(options: LingerOptions) {
    this.#options = options;
  }

  /** To be asked repeatedly from the start of the shutdown. `nowMs` is monotonic. */
  isNeeded(nowMs: number): boolean {
    const { clients, hasSuccessor, limitMs, nodeId, topics } = this.#options;
    this.#startedMs ??= nowMs;
    if (nowMs - this.#startedMs >= limitMs() || !hasSuccessor()) return false;
    if (topics().hasLeader(nodeId)) this.#ledMs = nowMs;
    const hasJustLed = nowMs - this.#ledMs < FOR_FETCHES_MS;
    const connected = [...clients()];
    if (connected.some(each => each.hasCoordinatorHere === true)) this.#coordinatedMs = nowMs;
    const hasJustCoordinated = nowMs - this.#coordinatedMs < FOR_REJOINS_MS;
    return connected.some(
      ({ hasCoordinatorHere, isConsumer }) =>
        (hasJustCoordinated && hasCoordinatorHere !== undefined) || (hasJustLed && isConsumer === true),
    );
  }
}
