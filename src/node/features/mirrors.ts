import { CreatePartitions } from '../../messages/37_create_partitions.ts';
import { ClusterMirrors } from '../../mirror/cluster_mirrors.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { GROUP_OFFSETS_TOPIC } from '../../model/topic_name.ts';
import { mirrorMetrics } from '../../monitor/collect/mirror_metrics.ts';
import { mirrorAnswerIn, mirrorRequest } from '../../peers/mirror_call.ts';
import { PeerClient } from '../../peers/peer_client.ts';
import type { Feature } from './feature.ts';

const CALL_MS = 10_000;
const REPORT_MS = 3_000;

/** Mirrors of other clusters. Their calls arrive with CreatePartitions. */
export const MIRRORS: Feature<'mirrors', 'autoTopics' | 'groups'> = {
  apis: [],
  start(
    { loggers, node, ports },
    { autoTopics, channel, cluster, directories, groups, metadata, replicas, toBrokers },
  ) {
    // Commits wait for replicas, and would hold up reports on a shared connection.
    const [forReports, forCommits] = [new PeerClient(toBrokers), new PeerClient(toBrokers)];
    let isStopped = false;
    const mirrors = new ClusterMirrors({
      nodeId: node.current.nodeId,
      clusterId: () => directories.identity.clusterId ?? '',
      node,
      ports: { ...ports, logger: loggers.of('replica') },
      image: () => metadata.image,
      replicas,
      groups,
      createOffsetsTopic: () => autoTopics.create([GROUP_OFFSETS_TOPIC]),
      askController: async call =>
        mirrorAnswerIn(await channel.send(CreatePartitions, mirrorRequest(call), CALL_MS)),
      askBroker: async (id, call) => {
        const endpoint = isStopped ? undefined : cluster.endpoint(id);
        if (endpoint === undefined)
          return new Failure(Errors.BROKER_NOT_AVAILABLE, 'A broker of this cluster is not available');
        const [peers, timeoutMs] =
          call.operation === 'report' ? [forReports, REPORT_MS] : [forCommits, CALL_MS];
        return mirrorAnswerIn(
          await peers.send(endpoint, CreatePartitions, mirrorRequest(call), { timeoutMs }),
        );
      },
      caughtUp: () => channel.caughtUp(),
    });
    metadata.subscribe('broker', mirrors);
    const stop = () => {
      isStopped = true;
      mirrors.stop();
      forReports.close();
      forCommits.close();
    };
    return { services: { mirrors }, metrics: () => mirrorMetrics(mirrors.running), stop };
  },
};
