import { describeCluster } from '../../client/admin/cluster.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { listed } from '../../model/counted.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { countMachines } from '../../model/machines.ts';
import type { ClusterState } from '../../monitor/judge_cluster.ts';
import { minInSync } from '../cluster/min_in_sync.ts';
import { readHealthFacts } from '../cluster/read_health.ts';

const MAX_NAMED = 5;

interface FoundLayout {
  readonly state: ClusterState;
  readonly machinesInService: number;
  /** Sentences about facts that the layout may lack. */
  readonly caveats: readonly string[];
}

/** Reads where the replicas and the controllers of a running cluster are. */
export async function readLayout(client: ClusterClient): Promise<FoundLayout | Failure> {
  const [cluster, facts] = await Promise.all([describeCluster(client), readHealthFacts(client)]);
  if (failed(cluster)) return cluster;
  if (failed(facts)) return facts;
  if (facts.voters === undefined) {
    const advice = facts.hasActiveController
      ? 'The drill needs the permissions Describe and Alter on the cluster'
      : 'It has no leader: see "odradek cluster health"';
    return new Failure(Errors.UNKNOWN_SERVER_ERROR, `Cannot describe the quorum. ${advice}`);
  }
  const brokers = cluster.brokers.map(broker => ({ id: broker.brokerId, ...broker }));
  const names = facts.topics.map(({ name }) => name);
  const minimums = await minInSync(client, names);
  const unread = names.filter(name => !minimums.has(name));
  const shared = [...new Set(brokers.map(({ host }) => host))].filter(
    host => countMachines(brokers.filter(broker => broker.host === host)) > 1,
  );
  const hasSeparateControllers = facts.voters.some(({ id }) => !brokers.some(broker => broker.id === id));
  return {
    state: {
      ...facts,
      topics: facts.topics.map(topic => ({
        ...topic,
        minInsyncReplicas: minimums.get(topic.name) ?? topic.minInsyncReplicas,
      })),
    },
    machinesInService: countMachines(brokers.filter(({ isFenced }) => !isFenced)),
    caveats: [
      ...shared.map(
        host => `Several brokers have the address ${host}. If that is one machine, they are lost together.`,
      ),
      ...(hasSeparateControllers
        ? ['Controllers without a broker name no machine or rack. Each counts as a machine of its own.']
        : []),
      ...(unread.length > 0
        ? [`min.insync.replicas could not be read, and was not checked, for ${listed(unread, MAX_NAMED)}.`]
        : []),
    ],
  };
}
