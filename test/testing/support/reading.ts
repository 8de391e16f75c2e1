import type { Cluster } from '../../../src/testing/index.ts';
import { startConsumer } from './kafkajs.ts';

/** kafkajs joins again after it has lost its coordinator, and then waits for the end of its former session. */
export const settings = { 'group.min.session.timeout.ms': 1_000 };

/** Starts a member of the group `g`, and waits until it has committed a record of the topic `t`. */
export async function startReading(cluster: Cluster) {
  const got: string[] = [];
  const consumer = await startConsumer(
    cluster,
    { groupId: 'g', topic: 't', sessionTimeout: 1_000 },
    async ({ message }) => {
      got.push(String(message.value));
    },
  );
  await cluster.produce('t', ['kept']);
  await cluster.group('g').caughtUp();
  return { consumer, got };
}
