/* Helpers for tests that change the files of the topic `orders` while brokers are stopped. */
import { acceptLoss, listLosses } from '../../src/client/admin/losses.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { ok, type TrashWorld } from '../trash/trash_world.ts';

export const FOLDER = '/data/orders-0';
export const firstSegment = (folder: string) => `${folder}/${'0'.repeat(20)}.log`;

export const partitionOf = (world: TrashWorld, id: number) =>
  ok(world.machine(id).services!.replicas.partition('orders', asPartitionIndex(0)));
export const stateOf = (world: TrashWorld) =>
  world.active!.services!.metadata.image.topics.byName('orders')!.partitions[0]!;
export const diskOf = (world: TrashWorld, id: number) =>
  world.machine(id).disk.mount(new SimulatedClock(world.time));
export const lossesIn = async (world: TrashWorld) =>
  ok(await world.use(listLosses)).map(({ broker, offsets }) => `${broker}: ${offsets}`);

export async function stop(world: TrashWorld, ...ids: number[]): Promise<void> {
  await world.time.advance(1_000);
  for (const id of ids) await world.time.run(world.machine(id).stop());
}

export async function start(world: TrashWorld, ...ids: number[]): Promise<void> {
  await world.time.run(Promise.all(ids.map(id => world.machine(id).start())), { limitMs: 60_000 });
}

export async function acceptAll(world: TrashWorld): Promise<void> {
  for (const loss of ok(await world.use(listLosses))) ok(await world.use(client => acceptLoss(client, loss)));
}
