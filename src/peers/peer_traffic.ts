/** The traffic of a {@link PeerClient} since the node started. */
export class PeerTraffic {
  requests = 0;
  responses = 0;
  incomingBytes = 0;
  outgoingBytes = 0;
  /** The bytes of responses after the handshake, counted as they arrive. */
  receivedBytes = 0;
}
