import { LARGE_COUNT_START } from '../model/large_count.ts';

/** The traffic of a {@link PeerClient} since the node started. */
export class PeerTraffic {
  requests = 0;
  responses = 0;
  incomingBytes = LARGE_COUNT_START;
  outgoingBytes = LARGE_COUNT_START;
}
