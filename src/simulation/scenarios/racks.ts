import { shuffled } from '../../model/shuffled.ts';
import { wait } from '../../model/wait.ts';
import { demandBestLayout, demandNoMoves } from '../invariants/layout/settled_layout.ts';
import type { SeededRandom } from '../seeded_random.ts';
import { SimulatedClock } from '../simulated_clock.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';
import { DEAD_MS, SESSION_MS } from './dead_brokers.ts';
import { countBrokers, ensureTopic, type Scenario, type ScenarioContext } from './scenario.ts';

const NAMES = ['rack-a', 'rack-b', 'rack-c'];
/** The topics of the workload are so small that a broker's share of them may be nothing. */
const WIDE_TOPIC = { name: 'wide', partitionCount: 8, configs: {} };
const FIRST_WITHIN_MS = 15_000;
/** An outage lasts up to so much longer than the controller needs to declare its brokers dead. */
const REBUILDING_MS = 10_000;

/**
 * The nodes are in two or three racks. Amid the other faults a rack loses its power until its brokers count as dead, and a
 * broker may join. Afterwards the replicas must come to rest in the best spread.
 *
 * Faults and the administrator may rightly take a broker's share away again. So when these are over, another broker joins
 * or another outage happens, and only the brokers that arrive then must get their shares.
 */
export const RACKS: Scenario = {
  properties: random => [
    `self.healing.dead.ms=${DEAD_MS}`,
    'self.healing.interval.ms=500',
    `self.healing.concurrent.moves=${random.pick([4, 20])}`,
  ],
  fits: shape => countBrokers(shape) >= 3 && countBrokers(shape) <= 6,
  prepare: assignRacks,
  run(context) {
    const events = new RackEvents(context);
    return { ended: events.amidFaults(), rearrange: () => events.afterFaults() };
  },
};

/** Each rack gets a broker, and a machine lies within one rack. */
function assignRacks(world: World, random: SeededRandom): void {
  const racks = NAMES.slice(0, random.pick([2, 3, 3]));
  const isEven = random.chance(0.5);
  let count = 0;
  for (const node of [...shuffled(world.brokers, random), ...world.controllers]) {
    if (node.rack !== undefined) continue;
    const rack =
      isEven || count < racks.length ? racks[count++ % racks.length] : random.pick([racks[0], ...racks]);
    for (const each of world.onMachineOf(node)) each.rack = rack;
  }
}

class RackEvents {
  readonly #context: ScenarioContext;
  readonly #clock: SimulatedClock;
  #creating: Promise<void> | undefined;

  constructor(context: ScenarioContext) {
    this.#context = context;
    this.#clock = new SimulatedClock(context.world.time);
  }

  async amidFaults(): Promise<void> {
    const { random, workload, world } = this.#context;
    const [machine] = workload.machines;
    const client = machine!.connect('racks');
    this.#creating = ensureTopic({ client, clock: machine!.clock, world }, WIDE_TOPIC).then(() =>
      client.close(),
    );
    // Three brokers have no place for a rebuild.
    const grows = world.brokers.length === 3 || random.chance(0.5);
    await Promise.all([
      this.#pause(FIRST_WITHIN_MS).then(() => grows && this.#addBroker()),
      this.#pause(2 * FIRST_WITHIN_MS).then(() => this.#loseRack(random.pick(world.brokers).rack!)),
    ]);
  }

  async afterFaults(): Promise<void> {
    const { random, world } = this.#context;
    await this.#creating;
    await demandBestLayout(world);
    const spare = NAMES.filter(rack => allowsRebuilds(world, rack));
    const owed =
      spare.length > 0 && random.chance(0.6) ? await this.#loseRack(random.pick(spare)) : [this.#addBroker()];
    if (random.chance(0.5)) await this.#restartController();
    await demandBestLayout(world, owed);
    await demandNoMoves(world);
  }

  #pause(withinMs: number): Promise<void> {
    return wait(this.#clock, withinMs * this.#context.random.fraction());
  }

  /** The broker may be the first in its rack. */
  #addBroker(): WorldNode {
    const { random, world } = this.#context;
    const node = world.addNode();
    node.isNewcomer = true;
    node.rack = world.onMachineOf(node)[0]!.rack ?? random.pick(NAMES);
    node.isLost = world.nodes.some(({ isLost, rack }) => isLost && rack === node.rack);
    world.trace.note('world', 'adds a broker', { node: node.id, rack: node.rack });
    node.start();
    return node;
  }

  /** @returns the brokers that have lost replicas to others meanwhile */
  async #loseRack(rack: string): Promise<WorldNode[]> {
    const { world } = this.#context;
    const inRack = () => world.nodes.filter(node => node.rack === rack);
    const before = new Map(inRack().map(node => [node, countReplicas(world, node)]));
    world.trace.note('world', 'a rack loses its power', { rack, nodes: inRack().map(({ id }) => id) });
    for (const node of inRack()) {
      node.isLost = true;
      node.powerOff();
    }
    await wait(this.#clock, 2 * SESSION_MS + DEAD_MS);
    await this.#pause(REBUILDING_MS);
    const rebuilt = inRack().filter(node => countReplicas(world, node) < (before.get(node) ?? 0));
    world.trace.note('world', 'a rack returns', { rack, rebuilt: rebuilt.map(({ id }) => id) });
    for (const node of inRack()) {
      node.isLost = false;
      node.start();
    }
    return rebuilt;
  }

  /** The next controller has to know which brokers are owed their shares. */
  async #restartController(): Promise<void> {
    const { world } = this.#context;
    await this.#pause(2 * DEAD_MS);
    const active = world.controllers.find(
      ({ id, services }) => services?.quorum.leaderAndEpoch.leaderId === id,
    );
    if (active === undefined) return;
    world.trace.note('world', 'kill', { node: active.id });
    active.kill();
    active.start();
  }
}

/** Whether the rack has brokers, and the other racks have a majority of the controllers and brokers for all replicas. */
function allowsRebuilds({ brokers, controllers }: World, rack: string): boolean {
  const outside = (nodes: readonly WorldNode[]) => nodes.filter(node => node.rack !== rack).length;
  return (
    outside(brokers) >= 3 &&
    outside(brokers) < brokers.length &&
    outside(controllers) > controllers.length / 2
  );
}

function countReplicas({ image }: World, node: WorldNode): number {
  const partitions = [...(image?.topics.all() ?? [])].flatMap(topic => topic.partitions);
  return partitions.filter(({ replicas }) => replicas.some(id => id === node.id)).length;
}
