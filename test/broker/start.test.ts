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

interface FirstAnswer {
  readonly brokers: number[];
  readonly wasUnfenced: boolean;
}

/** Starts a node again, and returns its answer to a client that connects as soon as it can. */
async function firstAnswer(syncMs: number): Promise<FirstAnswer> {
  const node = await SingleNode.start([], { syncMs });
  await node.stop();
  const ask = async (attempt: number): Promise<FirstAnswer> => {
    const asking = node.ask(`early ${attempt}`, Metadata, 1, {
      topics: [],
      includeClusterAuthorizedOperations: false,
      includeTopicAuthorizedOperations: false,
    });
    const response = await asking.catch(error => assert.equal(error.code, 'ECONNREFUSED'));
    if (response === undefined) return await ask(attempt + 1);
    return {
      brokers: response.brokers.map(({ nodeId }) => nodeId),
      wasUnfenced: node.logger.lines.some(({ message }) => message === 'Broker unfenced'),
    };
  };
  const asking = ask(0);
  await node.restart();
  const answer = await node.time.run(asking);
  await node.stop();
  return answer;
}

test('a client that connects during the start gets its first answer from an unfenced broker', async () => {
  assert.deepEqual(await firstAnswer(5), { brokers: [1], wasUnfenced: true });
});

test('a broker that takes long to be unfenced answers before that, and lists itself', async () => {
  assert.deepEqual(await firstAnswer(200), { brokers: [1], wasUnfenced: false });
});
