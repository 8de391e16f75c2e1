import type { BrokerEpoch, NodeId } from '../../model/ids.ts';

/** Learns which connections bring the heartbeats of which broker. */
export interface HeartbeatListener {
  heartbeatReceived(connectionId: string, brokerId: NodeId, brokerEpoch: BrokerEpoch): void;
}
