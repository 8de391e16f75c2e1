/* The steps of a drill on a running cluster, which change nothing but the drill's own topic. */
import { electLeaders } from '../../client/admin/cluster.ts';
import { alterReassignments } from '../../client/admin/reassignments.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { DrillRun } from './drill_run.ts';

const MAX_REPLICAS = 3;
/** Clients write for this long to each leader. */
const WRITE_MS = 1_000;

/** Lets each replica of the topic lead once. @param machines the number of machines with a broker in service */
export async function moveLeaders(
  run: DrillRun,
  topic: string,
  machines: number,
): Promise<Failure | undefined> {
  const replicationFactor = Math.min(MAX_REPLICAS, machines);
  const workload = await run.load(topic, {
    partitionCount: run.client.metadata.brokers.size,
    replicationFactor,
  });
  if (failed(workload)) return workload;
  await run.step('no fault', workload, () => run.pause(WRITE_MS));
  for (let move = 1; move < replicationFactor; move++) {
    const step = `move leaders, ${move} of ${replicationFactor - 1}`;
    await run.step(step, workload, async () => (await rotate(run, topic)) ?? (await run.pause(WRITE_MS)));
  }
  await workload.finish();
  return undefined;
}

/** Makes the second replica of each partition the preferred one, and elects it. No records are copied. */
async function rotate(run: DrillRun, topic: string): Promise<Failure | undefined> {
  const before = await run.partitionsOf(topic);
  if (failed(before)) return before;
  const wanted = before.map(({ partition, replicas }) => ({
    topic,
    partition,
    replicas: [...replicas.slice(1), replicas[0]!],
  }));
  const outcomes = await alterReassignments(run.client, wanted);
  const refusal = failed(outcomes)
    ? outcomes
    : outcomes.find(({ failure }) => failure !== undefined)?.failure;
  if (refusal !== undefined) return refusal;
  let cause: Failure | undefined;
  const overdue = await run.until('The leaders did not move', async () => {
    const elected = await electLeaders(run.client, wanted, { isUnclean: false });
    cause = failed(elected) ? elected : elected.find(({ failure }) => failure !== undefined)?.failure;
    const now = await run.partitionsOf(topic);
    return !failed(now) && now.every(({ leader }, index) => leader === wanted[index]?.replicas[0]);
  });
  return overdue === undefined ? undefined : (cause ?? overdue);
}
