import { setTimeout as sleep } from 'node:timers/promises';
import { createClient, createTopic, leadersOf } from '../../../harness/own_client.ts';
import type { BenchCluster } from '../clusters/bench_cluster.ts';
import { BATCH_BYTES, type LoadTarget } from '../clusters/load.ts';
import { OwnLoad } from '../clusters/own_load.ts';
import type { Phase } from './phases.ts';

/* The time that a node takes to start after kill -9, when it has to check its logs. */

const MIB = 2 ** 20;
const RECORD_BYTES = 1_000;
const TRIES = 100;
const PAUSE_MS = 200;

interface CrashOptions {
  readonly partitions: number;
  readonly megabytes: number;
}

export function makeCrashPhases({ megabytes, partitions }: CrashOptions): Phase[] {
  return [
    {
      name: 'kill -9',
      async run({ topic }, cluster, note) {
        const target = { bootstrap: cluster.bootstrap, topic: `${topic}-crash` };
        await createTopic(target.bootstrap, target.topic, {
          partitions,
          replicationFactor: cluster.replicationFactor,
        });
        const produce = (bytes: number) =>
          new OwnLoad().produce(target, {
            acks: 'all',
            records: Math.ceil(bytes / RECORD_BYTES),
            recordBytes: RECORD_BYTES,
          });
        // Kafka names leaders some time before they answer.
        for (let left = TRIES; ; left--) {
          const problem = await produce(partitions * BATCH_BYTES).then(
            () => undefined,
            (error: Error) => error,
          );
          if (problem === undefined) break;
          if (left === 0) throw problem;
          await sleep(PAUSE_MS);
        }
        await produce(megabytes * MIB);
        const what = `${megabytes} MB in ${partitions} partitions: ready after kill -9 and the command`;
        note({ what, unit: 's' }, await crash(cluster, target, partitions));
      },
    },
  ];
}

/** @returns the seconds from the command until all partitions have leaders again */
async function crash(cluster: BenchCluster, target: LoadTarget, partitions: number): Promise<number> {
  const node = cluster.nodes[0]!;
  await node.end('SIGKILL');
  const startedMs = performance.now();
  await cluster.serve([node]);
  await untilLed(target, partitions);
  return (performance.now() - startedMs) / 1e3;
}

async function untilLed({ bootstrap, topic }: LoadTarget, partitions: number): Promise<void> {
  const client = createClient();
  // A node that has just started may not know the topic yet.
  const countLeaders = () =>
    leadersOf(client, bootstrap[0]!, topic).then(
      ({ leaders }) => leaders.length,
      () => 0,
    );
  try {
    while ((await countLeaders()) < partitions) await sleep(10);
  } finally {
    client.close();
  }
}
