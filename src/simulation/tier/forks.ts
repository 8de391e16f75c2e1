import { wait } from '../../model/wait.ts';
import type { Scenario, ScenarioContext } from '../scenarios/scenario.ts';
import { SimulatedClock } from '../simulated_clock.ts';
import { ledLog } from './led_log.ts';
import { FORKED, TIER } from './tier_scenario.ts';

/** The longest wait for a step, which other faults may prevent. */
const STEP_MS = 15_000;
const POLL_MS = 200;

/**
 * The tier's scenario, with unclean elections that lose tiered records. Random faults hardly ever cause one: a broker must be
 * down while the others upload, and then be the only one that runs.
 */
export const FORKS: Scenario = {
  // Each restart empties a cache, so the readers exceed these limits.
  properties: [...TIER.properties, 'remote.log.reader.threads=2', 'remote.log.reader.max.pending.tasks=4'],
  run(context) {
    const tier = TIER.run(context);
    return { ...tier, ended: forkRepeatedly(context).then(() => tier.ended) };
  },
};

async function forkRepeatedly({ isOver, random, world }: ScenarioContext): Promise<void> {
  const { brokers } = world;
  const clock = new SimulatedClock(world.time);
  const until = async (holds: () => boolean) => {
    const endMs = world.time.nowMs + STEP_MS;
    do await wait(clock, POLL_MS);
    while (!holds() && !isOver() && world.time.nowMs < endMs);
  };
  const untilNewRecordsAreTiered = () => {
    const ends = brokers.map(node => ledLog(node, FORKED)?.endOffset ?? 0n);
    return until(() =>
      brokers.some(node => ends.every(end => (ledLog(node, FORKED)?.localLogStartOffset ?? 0n) > end)),
    );
  };
  await untilNewRecordsAreTiered();
  while (!isOver()) {
    const stale = brokers[random.below(brokers.length)]!;
    const others = brokers.filter(node => node !== stale);
    // A broker that stays down since the last election brings back the history that was lost then.
    if (random.chance(0.5)) {
      for (const node of brokers) node.start();
      await untilNewRecordsAreTiered();
    }
    stale.kill();
    for (const node of others) node.start();
    await untilNewRecordsAreTiered();
    if (isOver()) return;
    world.trace.note('world', 'fork', { node: stale.id });
    for (const node of others) node.kill();
    stale.start();
    await until(() => ledLog(stale, FORKED) !== undefined);
  }
}
