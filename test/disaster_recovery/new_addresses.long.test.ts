import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ruins } from './ruins.ts';

const IDS = [1, 2, 3];

/** Gives the machines the node ids 1, 2 and 3, in this order. */
function place({ world }: Ruins, machines: readonly number[], { port = 9093, isStatic = true } = {}): void {
  const addresses = machines.map(machine => `node-${machine}:${port}`);
  for (const [at, machine] of machines.entries()) {
    world.setProperties(machine, [
      `node.id=${at + 1}`,
      `listeners=PLAINTEXT://node-${machine}:9092,CONTROLLER://${addresses[at]}`,
      `controller.quorum.voters=${isStatic ? addresses.map((address, index) => `${index + 1}@${address}`) : ''}`,
      `controller.quorum.bootstrap.servers=${isStatic ? '' : addresses}`,
    ]);
  }
}

/** A stopped cluster on the machines 1 to 3, with copies of its disks on these. */
async function copiedTo(machines: readonly number[]): Promise<Ruins> {
  const ruins = new Ruins(6);
  place(ruins, IDS);
  await ruins.start(...IDS);
  await ruins.create('orders', IDS);
  ruins.kill(...IDS);
  const disks = IDS.map(id => ruins.world.node(id).disk.copy());
  for (const [at, machine] of machines.entries()) ruins.world.node(machine).replaceDisk(disks[at]!);
  place(ruins, machines);
  return ruins;
}

for (const [what, machines, options] of [
  ['ports in controller.quorum.voters', IDS, { port: 9193 }],
  ['hosts in controller.quorum.bootstrap.servers', [4, 5, 6], { port: 9093, isStatic: false }],
  ["addresses that were each other's", [2, 3, 1], { port: 9093 }],
] as const) {
  test(`a cluster finds itself at new ${what}`, async () => {
    const ruins = await copiedTo(machines);
    for (const id of IDS) ruins.world.node(id).powerOff();
    place(ruins, machines, options);
    await ruins.start(machines[1], machines[2]);
    await ruins.start(machines[0]);
    const stored = () =>
      ruins
        .services(machines[0])
        .quorum.status.voters.voters.map(({ endpoints: [own] }) => `${own!.host}:${own!.port}`);
    await ruins.until(() => stored().join() === machines.map(id => `node-${id}:${options.port}`).join());
    assert.deepEqual(await ruins.read('orders'), ['orders']);
  });
}

test('another cluster may have the old addresses', async () => {
  const ruins = await copiedTo([4, 5, 6]);
  for (const id of IDS) ruins.world.node(id).wipe();
  await ruins.start(...IDS);
  await ruins.start(4, 5, 6);
  assert.ok(ruins.services(4).metadata.image.topics.byName('orders'));
  assert.equal(ruins.endings.size, 0);
});

test('copies of a running cluster stop, and name the old address', async () => {
  const ruins = await copiedTo([4, 5, 6]);
  await ruins.start(...IDS);
  for (const id of [4, 5, 6]) ruins.world.node(id).start();
  await ruins.until(() => ruins.endings.size === 3);
  assert.match(ruins.endings.get(5)!, /node-2:9093/);
});

test('a node without a leader names the addresses that it has tried', async () => {
  const ruins = await copiedTo([4, 5, 6]);
  ruins.world.node(4).start();
  await ruins.world.time.advance(8_000);
  assert.match(
    ruins.world.node(4).process!.broker.waitsFor!,
    /no leader. Tried .*node-2:9093 \(.*node-5:9093 \(/,
  );
});
