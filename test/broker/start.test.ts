import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Metadata } from '../../src/messages/03_metadata.ts';
import { SingleNode } from '../support/single_node.ts';

test('a broker is unfenced without a pause after its registration', async () => {
  const node = await SingleNode.start();
  const loggedMs = (text: string) => node.logger.lines.find(({ message }) => message === text)!.atMs;
  const tookMs = loggedMs('Broker unfenced') - loggedMs('Broker registered');
  await node.stop();
  assert.equal(tookMs, 0);
});

test('a node that creates a cluster elects itself only once it belongs to the cluster', async () => {
  const node = await SingleNode.start();
  const messages = node.logger.lines.map(({ message }) => message);
  const founded = messages.indexOf('a cluster was founded');
  assert(founded >= 0 && founded < messages.indexOf('quorum role changed'), messages.join('\n'));
  await node.stop();
});

/** Starts a node again, and returns the brokers in its answer to a client that connects as soon as it can. */
async function firstBrokers(syncMs: number): Promise<number[]> {
  const node = await SingleNode.start([], { syncMs });
  await node.stop();
  const ask = async (attempt: number): Promise<number[]> => {
    const asking = node.ask(`early ${attempt}`, Metadata, 1, {
      topics: [],
      includeClusterAuthorizedOperations: false,
      includeTopicAuthorizedOperations: false,
    });
    const response = await asking.catch(error => assert.equal(error.code, 'ECONNREFUSED'));
    return response === undefined ? await ask(attempt + 1) : response.brokers.map(({ nodeId }) => nodeId);
  };
  const answer = ask(0);
  await node.restart();
  const brokers = await node.time.run(answer);
  await node.stop();
  return brokers;
}

test('a client that connects during the start finds the broker in its first answer', async () => {
  assert.deepEqual(await firstBrokers(5), [1]);
});

test('a broker that takes long to be unfenced answers before that', async () => {
  assert.deepEqual(await firstBrokers(200), []);
});
