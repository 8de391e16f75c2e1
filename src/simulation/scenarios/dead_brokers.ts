import { shuffled } from '../../model/shuffled.ts';
import { wait } from '../../model/wait.ts';
import { hasUnknownDisk } from '../faults/last_copy.ts';
import { demandBestLayout } from '../invariants/layout/settled_layout.ts';
import { SimulatedClock } from '../simulated_clock.ts';
import { lacksCatalog } from '../tier/lost_catalog.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';
import { countBrokers, type Scenario } from './scenario.ts';

export const DEAD_MS = 5_000;
/** The default of `broker.session.timeout.ms`. */
export const SESSION_MS = 2_000;
const FIRST_WITHIN_MS = 15_000;
const REBUILT_WITHIN_MS = 100_000;

/**
 * A broker dies for good. Among five, a second one follows when the first rebuilds begin, so that it is the target of some. When
 * the other faults are repaired, every partition with a leader must get its replicas on living brokers. After their
 * return the replicas must come to rest, in the best spread.
 */
export const DEAD_BROKERS: Scenario = {
  properties: [
    `self.healing.dead.ms=${DEAD_MS}`,
    'self.healing.interval.ms=500',
    'self.healing.concurrent.moves=2',
  ],
  fits: shape => countBrokers(shape) > 3 && shape[2] > 0,
  run({ isOver, random, world }) {
    const clock = new SimulatedClock(world.time);
    const spare = world.brokers.filter(({ id }) => !world.isController(id));
    const victims = shuffled(spare, random).slice(0, Math.min(2, world.brokers.length - 3));
    const lose = async () => {
      await wait(clock, FIRST_WITHIN_MS * random.fraction());
      for (const node of victims) {
        // A broker with a new disk would wait for the dead one.
        while (!isOver() && world.brokers.some(node => hasUnknownDisk(world, node))) await wait(clock, 200);
        if (isOver()) return;
        world.trace.note('world', 'dies for good', { node: node.id });
        node.isLost = true;
        node.powerOff();
        await wait(clock, DEAD_MS + SESSION_MS * random.fraction());
      }
    };
    const repair = async () => {
      const endMs = world.time.nowMs + REBUILT_WITHIN_MS;
      for (let left = unbuilt(world, victims); left !== undefined; left = unbuilt(world, victims)) {
        if (world.time.nowMs > endMs)
          throw new Error(`${left} is not rebuilt within ${REBUILT_WITHIN_MS / 1000} s`);
        await wait(clock, 200);
      }
      for (const node of victims) {
        node.isLost = false;
        node.start();
      }
    };
    return { ended: lose(), repair, rearrange: () => demandBestLayout(world) };
  },
};

/** A partition that has a leader, and a replica on a lost broker. */
function unbuilt({ brokers, image, coverage }: World, victims: readonly WorldNode[]): string | undefined {
  let found = image === undefined ? 'The cluster' : undefined;
  const isLost = (replica: number) => victims.some(node => node.isLost && node.id === replica);
  const living = brokers.filter(node => !node.isLost).map(({ id }) => id);
  image?.topics.forEachPartition(({ hasLeader, replicas }, index, { name }) => {
    if (!hasLeader || !replicas.some(isLost)) return;
    if (!lacksCatalog(image, name, living) || !coverage.exempts('tier without catalog'))
      found ??= `${name}-${index}`;
  });
  return found;
}
