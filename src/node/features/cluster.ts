import { serve } from '../../handlers/api_handler.ts';
import { handleApiVersions } from '../../handlers/cluster/18_api_versions.ts';
import { handleAlterPartition } from '../../handlers/cluster/56_alter_partition.ts';
import { handleUpdateFeatures } from '../../handlers/cluster/57_update_features.ts';
import { handleEnvelope } from '../../handlers/cluster/58_envelope.ts';
import { handleDescribeCluster } from '../../handlers/cluster/60_describe_cluster.ts';
import { handleBrokerRegistration } from '../../handlers/cluster/62_broker_registration.ts';
import { handleBrokerHeartbeat } from '../../handlers/cluster/63_broker_heartbeat.ts';
import { handleUnregisterBroker } from '../../handlers/cluster/64_unregister_broker.ts';
import { handleControllerRegistration } from '../../handlers/cluster/70_controller_registration.ts';
import { handleAssignReplicasToDirs } from '../../handlers/cluster/73_assign_replicas_to_dirs.ts';
import { handleUnregisterController } from '../../handlers/cluster/94_unregister_controller.ts';
import { HealthReports } from '../../handlers/cluster/health_reports.ts';
import { handleFindCoordinator } from '../../handlers/groups/10_find_coordinator.ts';
import { handleVote } from '../../handlers/quorum/52_vote.ts';
import { handleBeginQuorumEpoch } from '../../handlers/quorum/53_begin_quorum_epoch.ts';
import { handleEndQuorumEpoch } from '../../handlers/quorum/54_end_quorum_epoch.ts';
import { handleDescribeQuorum } from '../../handlers/quorum/55_describe_quorum.ts';
import { handleFetchSnapshot } from '../../handlers/quorum/59_fetch_snapshot.ts';
import { handleAddRaftVoter } from '../../handlers/quorum/80_add_raft_voter.ts';
import { handleRemoveRaftVoter } from '../../handlers/quorum/81_remove_raft_voter.ts';
import { handleUpdateRaftVoter } from '../../handlers/quorum/82_update_raft_voter.ts';
import { FindCoordinator } from '../../messages/10_find_coordinator.ts';
import { ApiVersions } from '../../messages/18_api_versions.ts';
import { Vote } from '../../messages/52_vote.ts';
import { BeginQuorumEpoch } from '../../messages/53_begin_quorum_epoch.ts';
import { EndQuorumEpoch } from '../../messages/54_end_quorum_epoch.ts';
import { DescribeQuorum } from '../../messages/55_describe_quorum.ts';
import { AlterPartition } from '../../messages/56_alter_partition.ts';
import { UpdateFeatures } from '../../messages/57_update_features.ts';
import { Envelope } from '../../messages/58_envelope.ts';
import { FetchSnapshot } from '../../messages/59_fetch_snapshot.ts';
import { DescribeCluster } from '../../messages/60_describe_cluster.ts';
import { BrokerRegistration } from '../../messages/62_broker_registration.ts';
import { BrokerHeartbeat } from '../../messages/63_broker_heartbeat.ts';
import { UnregisterBroker } from '../../messages/64_unregister_broker.ts';
import { ControllerRegistration } from '../../messages/70_controller_registration.ts';
import { AssignReplicasToDirs } from '../../messages/73_assign_replicas_to_dirs.ts';
import { AddRaftVoter } from '../../messages/80_add_raft_voter.ts';
import { RemoveRaftVoter } from '../../messages/81_remove_raft_voter.ts';
import { UpdateRaftVoter } from '../../messages/82_update_raft_voter.ts';
import { UnregisterController } from '../../messages/94_unregister_controller.ts';
import { asNodeId } from '../../model/ids.ts';
import { controllerMetrics } from '../../monitor/collect/controller_metrics.ts';
import { quorumMetrics } from '../../monitor/collect/quorum_metrics.ts';
import {
  ALTER_CLUSTER,
  CLUSTER_ACTION,
  CLUSTER_OPERATIONS,
  DESCRIBE_CLUSTER,
  FORWARDED,
  IN_ORDER,
} from './api_options.ts';
import type { Feature } from './feature.ts';

/** The quorum, the registration of nodes, and the requests with which clients find their way in a cluster. */
export const CLUSTER: Feature<'healthReports'> = {
  start: (_context, { metadata, quorum }) => ({
    services: {
      healthReports: new HealthReports(
        id => id === quorum.nodeId || metadata.image.cluster.isNode(asNodeId(id)),
      ),
    },
    *metrics(source) {
      yield* controllerMetrics(source);
      yield* quorumMetrics(source);
    },
  }),
  apis: [
    serve(FindCoordinator, '0-6', handleFindCoordinator, {
      rights: [
        { right: 'DESCRIBE Group', for: 'groups', each: true },
        { right: 'DESCRIBE TransactionalId', for: 'transactional ids', each: true },
        { right: 'CLUSTER_ACTION Cluster', for: 'the state of share groups' },
      ],
    }),
    serve(ApiVersions, '0-5', handleApiVersions, { rights: [] }),
    serve(Vote, '0-2', handleVote, { rights: CLUSTER_ACTION }),
    serve(BeginQuorumEpoch, '0-1', handleBeginQuorumEpoch, { rights: CLUSTER_ACTION }),
    serve(EndQuorumEpoch, '0-1', handleEndQuorumEpoch, { rights: CLUSTER_ACTION }),
    serve(DescribeQuorum, '0-2', handleDescribeQuorum, { rights: DESCRIBE_CLUSTER, ...FORWARDED }),
    serve(AlterPartition, '2-3', handleAlterPartition, { rights: CLUSTER_ACTION, ...IN_ORDER }),
    serve(UpdateFeatures, '0-2', handleUpdateFeatures, { rights: ALTER_CLUSTER, ...FORWARDED }),
    serve(Envelope, '0', handleEnvelope, { rights: CLUSTER_ACTION, ...IN_ORDER }),
    serve(FetchSnapshot, '0-1', handleFetchSnapshot, { rights: CLUSTER_ACTION }),
    serve(DescribeCluster, '0-2', handleDescribeCluster, {
      rights: [{ right: 'ALTER Cluster', for: "requests at a controller's listener" }, CLUSTER_OPERATIONS],
    }),
    serve(BrokerRegistration, '0-4', handleBrokerRegistration, { rights: CLUSTER_ACTION }),
    serve(BrokerHeartbeat, '0-2', handleBrokerHeartbeat, { rights: CLUSTER_ACTION }),
    serve(UnregisterBroker, '0', handleUnregisterBroker, { rights: ALTER_CLUSTER, ...FORWARDED }),
    serve(ControllerRegistration, '0', handleControllerRegistration, { rights: CLUSTER_ACTION }),
    serve(AssignReplicasToDirs, '0', handleAssignReplicasToDirs, { rights: CLUSTER_ACTION, ...IN_ORDER }),
    serve(AddRaftVoter, '0-1', handleAddRaftVoter, { rights: ALTER_CLUSTER, ...FORWARDED }),
    serve(RemoveRaftVoter, '0', handleRemoveRaftVoter, { rights: ALTER_CLUSTER, ...FORWARDED }),
    serve(UpdateRaftVoter, '0', handleUpdateRaftVoter, { rights: CLUSTER_ACTION }),
    serve(UnregisterController, '0', handleUnregisterController, { rights: ALTER_CLUSTER, ...FORWARDED }),
  ],
};
