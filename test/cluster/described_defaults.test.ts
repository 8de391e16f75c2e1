import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CreateTopics } from '../../src/messages/19_create_topics.ts';
import { DescribeConfigs } from '../../src/messages/32_describe_configs.ts';
import { ConfigResourceType } from '../../src/settings/config_resource.ts';
import { ConfigSource } from '../../src/settings/describe_configs.ts';
import { ClusterWorld } from '../support/cluster_world.ts';

const FACTOR = 'default.replication.factor';
const { DEFAULT, STATIC } = ConfigSource;

const CASES = [
  { what: 'one node', combined: 1, settings: [], factor: 1, synonyms: [['1', DEFAULT]] },
  { what: 'three nodes', combined: 3, settings: [], factor: 3, synonyms: [['3', DEFAULT]] },
  {
    what: 'three nodes with a factor of their own',
    combined: 3,
    settings: [`${FACTOR}=2`],
    factor: 2,
    synonyms: [
      ['2', STATIC],
      ['1', DEFAULT],
    ],
  },
];

for (const { combined, factor, settings, synonyms, what } of CASES) {
  test(`brokers describe the replication factor that a new topic gets: ${what}`, async () => {
    const world = new ClusterWorld({ combined, settings });
    await world.start();
    const topic = { name: 'usual', numPartitions: 1, replicationFactor: -1, assignments: [], configs: [] };
    const { topics } = await world.ask(1, CreateTopics, { topics: [topic], timeoutMs: 10_000 });
    assert.equal(topics[0]!.replicationFactor, factor);
    for (const { id } of world.all) {
      const resource = { resourceType: ConfigResourceType.BROKER, resourceName: String(id) };
      const { results } = await world.ask(id, DescribeConfigs, {
        resources: [{ ...resource, configurationKeys: [FACTOR] }],
        includeSynonyms: true,
      });
      const described = results[0]!.configs[0]!;
      assert.equal(described.value, String(factor));
      assert.deepEqual(
        described.synonyms.map(({ source, value }) => [value, source]),
        synonyms,
      );
    }
  });
}
