import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DescribeCluster } from '../../src/messages/60_describe_cluster.ts';
import { VERSION } from '../../src/model/version.ts';
import { ClusterWorld, type Machine } from '../support/cluster_world.ts';

function registrations({ broker }: Machine) {
  const { brokers, controllers } = broker!.image.cluster;
  return [...brokers.values(), ...controllers.values()];
}

/** The number of registrations with a version in the node's metadata. */
const known = (machine: Machine): number =>
  registrations(machine).filter(({ release }) => release?.version === VERSION).length;

/** Gives the node the metadata that it would have from the snapshot of an older release. */
function dropReleases(machine: Machine): void {
  for (const registration of registrations(machine)) Object.assign(registration, { release: null });
}

async function threeNodes(): Promise<ClusterWorld> {
  const world = new ClusterWorld({ combined: 3 });
  await world.start();
  await world.until(() => world.all.every(machine => known(machine) === 6));
  return world;
}

test('only clients that ask for the versions of brokers get them', async () => {
  const world = await threeNodes();
  for (const includeVersions of [true, false]) {
    const request = {
      includeClusterAuthorizedOperations: false,
      includeFencedBrokers: true,
      includeVersions,
    };
    const { brokers } = await world.ask(1, DescribeCluster, request);
    assert.deepEqual(
      brokers.map(({ version }) => version),
      Array(3).fill(includeVersions ? VERSION : null),
    );
  }
});

test('the next controller brings back the releases that the previous one dropped', async () => {
  const world = await threeNodes();
  const others = world.all.filter(machine => machine !== world.active);
  others.forEach(dropReleases);
  world.active!.kill();
  await world.until(() => others.every(machine => known(machine) === 4));
});

test('a registration brings back the releases on a node whose snapshot lacked them', async () => {
  const world = await threeNodes();
  const [stale, restarted] = world.all.filter(machine => machine !== world.active);
  await world.time.run(restarted!.stop());
  dropReleases(stale!);
  await world.time.run(restarted!.start());
  await world.until(() => known(stale!) === 6);
});
