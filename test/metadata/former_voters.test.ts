import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClusterImage } from '../../src/metadata/image/cluster_image.ts';
import { supportsDemotion } from '../../src/metadata/impairments.ts';
import { asNodeId } from '../../src/model/ids.ts';
import { olderNodes } from '../../src/monitor/older_nodes.ts';
import { ClusterWorld } from '../support/cluster_world.ts';

test('an older controller holds features back only while it is a voter', async () => {
  const world = new ClusterWorld({ combined: 1 });
  await world.start();
  const { image } = world.machine(1).services!.metadata;
  await world.until(() => image.cluster.controllers.size === 1);
  const { brokers, controllers } = image.cluster;
  const id = asNodeId(2);
  const own = controllers.get(asNodeId(1))!;
  const older = { ...own, id, release: { ...own.release!, capabilities: [] } };
  for (const isVoter of [true, false]) {
    const cluster = new ClusterImage(
      each => each !== id || isVoter,
      brokers,
      new Map([...controllers, [id, older]]),
    );
    assert.equal(supportsDemotion({ cluster, configs: image.configs }), !isVoter);
    assert.deepEqual(
      olderNodes(cluster).flatMap(({ subjects }) => subjects),
      isVoter ? ['2'] : [],
    );
  }
});
