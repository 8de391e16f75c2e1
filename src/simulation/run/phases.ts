import type { World } from '../world/world.ts';

/** Runs the world until the condition holds. @throws if that takes too long */
export async function demand(
  world: World,
  what: string,
  withinMs: number,
  condition: () => boolean,
): Promise<void> {
  if (await world.runUntil(condition, withinMs)) return;
  throw new Error(`Not within ${withinMs / 1000} simulated seconds: ${what}`);
}

/** Runs the world until the work of its clients is done. @throws if that takes too long, or fails */
export async function settle(
  world: World,
  what: string,
  withinMs: number,
  work: Promise<unknown>,
): Promise<void> {
  let isSettled = false;
  work.then(
    () => {
      isSettled = true;
    },
    error => world.fail(`The workload threw: ${what}`, error),
  );
  await demand(world, what, withinMs, () => isSettled);
}
