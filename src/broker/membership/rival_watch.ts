import type { Failure } from '../../model/failure.ts';
import type { Uuid } from '../../model/ids.ts';
import type { Endpoint, PeerSender } from '../../peers/peer_sender.ts';
import { type ProcessIdentity, rivalFailure, whoAnswers } from '../../peers/who_answers.ts';

interface RivalWatchOptions {
  readonly self: () => ProcessIdentity;
  readonly peers: PeerSender;
  /** The name of the listeners that {@link peers} can log in to. */
  readonly listenerName: () => string;
  /** Whether connections to the endpoint certainly reach this process. */
  readonly isOwn: (endpoint: Endpoint) => boolean;
}

/** A process that is registered in the metadata. */
export interface Registered {
  readonly incarnationId: Uuid;
  readonly listeners: readonly (Endpoint & { readonly name: string })[];
}

/**
 * Finds other processes with this node's id, which run if `node.id` or a whole log directory was copied to another
 * machine. The process at the node's registered address may continue; the other one has to stop.
 */
export class RivalWatch {
  readonly #options: RivalWatchOptions;

  constructor(options: RivalWatchOptions) {
    this.#options = options;
  }

  /** @returns a failure if another process with this node id answers at `endpoint` */
  async rivalAt(endpoint: Endpoint): Promise<Failure | undefined> {
    if (this.#options.isOwn(endpoint)) return undefined;
    const self = this.#options.self();
    const answerer = await whoAnswers(this.#options.peers, endpoint, self);
    return answerer === 'rival' ? rivalFailure(self.nodeId, endpoint) : undefined;
  }

  /**
   * Checks that this process may replace the registered one.
   * @param except addresses of this process, where it does not answer yet
   * @returns a failure if the registered process is still running
   */
  async rivalOf(
    registered: Registered | undefined,
    except: readonly Endpoint[] = [],
  ): Promise<Failure | undefined> {
    if (registered === undefined || registered.incarnationId === this.#options.self().incarnationId)
      return undefined;
    const listenerName = this.#options.listenerName();
    const places = registered.listeners.filter(
      ({ host, name, port }) =>
        name === listenerName && !except.some(own => own.host === host && own.port === port),
    );
    const found = await Promise.all(places.map(place => this.rivalAt(place)));
    return found.find(failure => failure !== undefined);
  }
}
