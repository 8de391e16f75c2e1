import { alterConfig, createTopic } from '../../../harness/own_client.ts';
import { ConfigResourceType } from '../../../src/settings/config_resource.ts';
import type { BenchCluster } from '../clusters/bench_cluster.ts';
import type { JavaLoad } from './java_load.ts';
import type { Phase } from './phases.ts';

const PARTITIONS = 3;
const TRANSACTIONS = 2_000;
const WARM_UP = 400;

/** Transactions of 100 records over three partitions: acknowledged from the disks, and from the system's cache as in Kafka. */
export function makeTransactionPhases(load: JavaLoad): Phase[] {
  const phase = (name: string, cached: boolean): Phase => ({
    name,
    async run({ bootstrap, topic }, cluster, note) {
      const target = { bootstrap, topic: `${topic}-${cached ? 'cached' : 'synced'}` };
      const { replicationFactor } = cluster;
      await createTopic(bootstrap, target.topic, { partitions: PARTITIONS, replicationFactor });
      await load.transactions(target, PARTITIONS, WARM_UP);
      // Kafka knows no such setting, and always acknowledges from the cache.
      if (cached && cluster.engine.name !== 'Kafka') await cacheWrites(cluster, target.topic);
      const before = cluster.cost();
      const { perSecond, p50Ms, p99Ms } = await load.transactions(target, PARTITIONS, TRANSACTIONS);
      const cpuSeconds = cluster.cost().cpuSeconds - before.cpuSeconds;
      note({ what: `${name}: rate`, unit: '1/s' }, perSecond);
      note({ what: `${name}: brokers' CPU for each`, unit: 'ms' }, (cpuSeconds * 1e3) / TRANSACTIONS);
      note({ what: `${name}: begun to read, p50`, unit: 'ms' }, p50Ms);
      note({ what: `${name}: begun to read, p99`, unit: 'ms' }, p99Ms);
    },
  });
  return [phase('transactions', false), phase('transactions, write.caching=true', true)];
}

/** Both the records and the coordinator's log are then acknowledged from the cache. */
async function cacheWrites({ bootstrap }: BenchCluster, topic: string): Promise<void> {
  for (const name of [topic, '__transaction_state']) {
    await alterConfig(bootstrap[0]!, { type: ConfigResourceType.TOPIC, name }, { 'write.caching': 'true' });
  }
}
