import type { NodeId } from '../../model/ids.ts';

/**
 * Whether other brokers are alive, as this broker sees it before the controller has decided. A client that loses its
 * leader asks for the new one at once. If the response still named the dead leader, the client would go on with it
 * until its next Metadata request, often a second later.
 */
export interface PeerLiveness {
  /**
   * Resolves when every other broker that is alive in the metadata has answered a request sent after this call, leads no
   * partition any more, or has taken too long. Undefined if there is no other broker.
   */
  confirmed(): Promise<void> | undefined;
  /**
   * Whether the broker has failed a moment ago. Metadata responses list it a little longer: some clients
   * (librdkafka) drop all state of a broker that is missing from the response, and then need a second to find the new
   * leader. A broker that has shut down cleanly is not listed, since admin clients fail if a listed broker is gone.
   */
  wasRecentlyAlive(id: NodeId): boolean;
}
