import { BROKER_SHARES } from '../../../metadata/broker_shares.ts';
import type { MetadataImage } from '../../../metadata/image/metadata_image.ts';
import { asNodeId } from '../../../model/ids.ts';
import { wait } from '../../../model/wait.ts';
import { ConfigResourceType } from '../../../settings/config_resource.ts';
import { SimulatedClock } from '../../simulated_clock.ts';
import type { World } from '../../world/world.ts';
import type { WorldNode } from '../../world/world_node.ts';
import { findCrowding, findLack, type Locations } from './layout_flaws.ts';

const LOOK_EVERY_MS = 250;
/** Longer than a broker waits for its first replica, and than the pause between two plans, in the scenarios' settings. */
const QUIET_MS = 10_000;
const SETTLED_WITHIN_MS = 240_000;

/**
 * Waits until all replicas are in sync, have not moved for a while, and are spread as well as the brokers allow.
 * @param owed brokers that must have their share of each topic, since nothing has disturbed them after their arrival
 * @throws if that takes too long
 */
export async function demandBestLayout(world: World, owed: readonly WorldNode[] = []): Promise<void> {
  const clock = new SimulatedClock(world.time);
  const endMs = world.time.nowMs + SETTLED_WITHIN_MS;
  let known = assignmentsIn(world);
  let last = { move: 'the replicas have just arrived', atMs: world.time.nowMs };
  for (;;) {
    await wait(clock, LOOK_EVERY_MS);
    const { nowMs } = world.time;
    const present = assignmentsIn(world);
    const move = findUnrest(world) ?? findMove(known, present);
    known = present;
    if (move !== undefined) last = { move, atMs: nowMs };
    const problem = nowMs < last.atMs + QUIET_MS ? last.move : findFlaw(world, owed);
    if (problem === undefined) return;
    if (nowMs > endMs) throw new Error(`Layout: after ${SETTLED_WITHIN_MS / 1000} s ${problem}`);
  }
}

/** @throws if an assignment changes within the next while */
export async function demandNoMoves(world: World): Promise<void> {
  const clock = new SimulatedClock(world.time);
  const settled = assignmentsIn(world);
  for (let ms = 0; ms < QUIET_MS; ms += LOOK_EVERY_MS) {
    await wait(clock, LOOK_EVERY_MS);
    const move = findMove(settled, assignmentsIn(world));
    if (move !== undefined) throw new Error(`Layout: in a settled cluster ${move}`);
  }
}

/** The replicas of each partition, as a text. */
type Assignments = ReadonlyMap<string, string>;

function assignmentsIn({ image }: World): Assignments {
  const assignments = new Map<string, string>();
  image?.topics.forEachPartition(({ replicas }, index, { name }) => {
    assignments.set(`${name}-${index}`, replicas.join(', '));
  });
  return assignments;
}

function findMove(before: Assignments, after: Assignments): string | undefined {
  for (const [name, replicas] of after) {
    const earlier = before.get(name) ?? replicas;
    if (earlier !== replicas) return `${name} moves from ${earlier} to ${replicas}`;
  }
  return undefined;
}

function findUnrest({ image, nodes }: World): string | undefined {
  const absent = nodes.find(({ isServing }) => !isServing);
  let found = absent && `${absent.name} does not serve`;
  image?.topics.forEachPartition(({ isReassigning, isr, replicas }, index, { name }) => {
    if (isReassigning || isr.length < replicas.length)
      found ??= `${name}-${index} has the replicas ${replicas.join(', ')}, and in sync ${isr.join(', ')}`;
  });
  return found;
}

function findFlaw(world: World, owed: readonly WorldNode[]): string | undefined {
  const { brokers, coverage } = world;
  const image = world.image!;
  const locations = locationsIn(world);
  const shares = BROKER_SHARES.read(image.configs);
  const targets = brokers
    .map(({ id }) => id)
    .filter(id => !(shares.get(asNodeId(id)) === 'drained' && coverage.exempts('drained broker')));
  for (const { name, partitions } of image.topics.all()) {
    const minIsr = configuredMinIsr(world, image, name);
    const isFixed = partitions.some(({ replicas }) => replicas.length < minIsr);
    if (isFixed && coverage.exempts('too few replicas to move')) continue;
    const topic = partitions.map(({ replicas }, index) => ({ name: `${name}-${index}`, replicas }));
    const flaw = [
      ...topic.map(partition => findCrowding(locations, partition, targets)),
      ...owed.map(({ id }) => findLack(locations, topic, id)),
    ].find(each => each !== undefined);
    if (flaw !== undefined) return flaw;
  }
  return undefined;
}

/** Where the brokers really are, whatever they have registered. */
function locationsIn(world: World): Locations {
  return new Map(
    world.brokers.map(node => {
      const machine = world.onMachineOf(node)[0]!.name;
      return [node.id, { machine, rack: node.rack ?? machine }];
    }),
  );
}

function configuredMinIsr({ brokers }: World, { configs }: MetadataImage, topic: string): number {
  const own = configs.of({ type: ConfigResourceType.TOPIC, name: topic }).get('min.insync.replicas');
  return Number(own ?? brokers[0]!.services!.settings.minInsyncReplicas);
}
