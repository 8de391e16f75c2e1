import { Simulation, SimulationFailure, type SimulationOptions } from './simulation.ts';

/** How exactly the shortest time is found. */
const PRECISION_MS = 1_000;

/**
 * Finds the shortest time of faults with which the run still fails. A failure during the faults ends the run at once,
 * so its time is the shortest already. For a failure that only shows at the end the time is found by bisection,
 * because runs of a seed are the same as far as they go.
 */
export async function shorten(
  failure: SimulationFailure,
  options: SimulationOptions,
): Promise<SimulationFailure> {
  if (failure.isInChaos) return failure;
  let shortest = failure;
  let passesMs = 0;
  let failsMs = failure.chaosMs;
  while (failsMs - passesMs > PRECISION_MS) {
    const chaosMs = Math.round((passesMs + failsMs) / 2);
    const found = await failureOf({ ...options, chaosMs });
    if (found === undefined) {
      passesMs = chaosMs;
    } else {
      shortest = found;
      failsMs = chaosMs;
    }
  }
  return shortest;
}

/** Runs a simulation, and returns its failure if there is one. */
export async function failureOf(options: SimulationOptions): Promise<SimulationFailure | undefined> {
  try {
    await new Simulation(options).run();
    return undefined;
  } catch (error) {
    if (error instanceof SimulationFailure) return error;
    throw error;
  }
}
