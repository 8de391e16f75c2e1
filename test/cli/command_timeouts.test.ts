import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultClientSettings, takeClientSetting } from '../../src/cli/connection/client_settings.ts';
import { commandTimeouts } from '../../src/cli/connection/command_timeouts.ts';
import { hintFor } from '../../src/cli/error_hints.ts';
import type { ClusterClient } from '../../src/client/cluster_client.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { CreateTopics } from '../../src/messages/19_create_topics.ts';
import { type Failure, failed } from '../../src/model/failure.ts';
import { SingleNode } from '../support/single_node.ts';

type Settings = ReturnType<typeof defaultClientSettings>;
type Step = (client: ClusterClient, settings: Settings) => Promise<unknown>;

const connect: Step = (client, { timeouts }) => client.connect(commandTimeouts(timeouts).bootstrapTimeoutMs);

/** Runs a step of a command while the node is paused. */
async function whilePaused(pauseMs: number, step: Step, option?: string): Promise<Failure | undefined> {
  const settings = defaultClientSettings();
  const [key, value] = option?.split('=') ?? [];
  if (key) assert.equal(takeClientSetting(settings, { key, value: value!, origin: '-X' }), undefined);
  const node = await SingleNode.start();
  const topic = { name: 't', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
  await node.send(CreateTopics, 7, { topics: [topic], timeoutMs: 10_000 });
  const client = node.openClient({ timeouts: commandTimeouts(settings.timeouts) });
  if (step !== connect) await node.time.run(client.waitForTopic('t'));
  const { clock } = node;
  clock.pause();
  node.time.schedule(pauseMs, () => clock.resume());
  const result = await node.time.run(step(client, settings), { limitMs: 1_000_000 });
  return failed(result) ? result : undefined;
}

const produce: Step = (client, { producer }) =>
  new Producer(client, producer).send({ topic: 't', key: null, value: Buffer.from('v') });

for (const [name, pauseMs, step] of [
  ['connects', 45_000, connect],
  ['lists topics', 45_000, client => client.refreshAllTopics()],
  ['produces', 200_000, produce],
] satisfies [string, number, Step][]) {
  test(`the advised option outlasts a broker that is silent while a command ${name}`, async () => {
    const failure = await whilePaused(pauseMs, step);
    assert.ok(failure !== undefined);
    const option = /-X (\S+=\d+)/.exec(hintFor(failure) ?? '')?.[1];
    assert.ok(option !== undefined, failure.message);
    assert.equal(await whilePaused(pauseMs, step, option), undefined);
  });
}

test('no default shortens a long request.timeout.ms', async () => {
  assert.equal(await whilePaused(25_000, connect, 'request.timeout.ms=30000'), undefined);
});
