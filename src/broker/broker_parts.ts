import type { Controller } from '../controller/controller.ts';
import type { BrokerServices } from '../handlers/broker_services.ts';
import type { ControllerChannel } from '../handlers/controller_channel.ts';
import type { Disk } from '../model/ports.ts';
import type { PeerClient } from '../peers/peer_client.ts';
import type { PeerConnectionOptions } from '../peers/peer_connection.ts';
import type { TokenValidators } from './authentication/token_validators.ts';
import type { GuardedClock } from './clock/guarded_clock.ts';
import type { Listeners } from './connections/listeners.ts';
import type { DiskWatch } from './impairments/disk_watch.ts';
import type { LoopWatch } from './loop_watch.ts';
import type { BrokerMembership } from './membership/broker_membership.ts';
import type { RequestStatistics } from './requests/request_statistics.ts';

/** The parts of a node that monitoring and the console read. */
export interface BrokerParts
  extends Pick<
    BrokerServices,
    | 'audit'
    | 'authorizer'
    | 'backup'
    | 'clusterId'
    | 'credentials'
    | 'directories'
    | 'healthReports'
    | 'metadata'
    | 'mirrors'
    | 'node'
    | 'nodeId'
    | 'quorum'
    | 'registry'
    | 'replicas'
    | 'sharePartitions'
    | 'transactions'
  > {
  readonly state: 'starting' | 'running' | 'stopping';
  /** Whether the node has had no data before this process. */
  readonly isNewNode: boolean;
  /** Undefined at a node without the controller role. */
  readonly controller: Controller | undefined;
  readonly channel: ControllerChannel;
  /** For further connections to controllers. */
  readonly toControllers: Omit<PeerConnectionOptions, 'traffic'>;
  readonly disk: Disk;
  /** Undefined at a node without the broker role. */
  readonly membership: BrokerMembership | undefined;
  readonly listeners: Listeners;
  readonly tokenValidators: TokenValidators;
  readonly diskWatch: DiskWatch;
  readonly loop: LoopWatch;
  /** Undefined if the host's clock is exact. */
  readonly guardedClock: GuardedClock | undefined;
  readonly requests: RequestStatistics;
  readonly peers: PeerClient;
  /** The client for the quorum's fetches. */
  readonly quorumPeers: PeerClient;
}
