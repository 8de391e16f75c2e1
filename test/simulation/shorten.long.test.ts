import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HistoryEvent } from '../../src/checker/history.ts';
import { failureOf, shorten } from '../../src/simulation/run/shorten.ts';
import type { SimulationOptions } from '../../src/simulation/run/simulation.ts';

/** The values of a run are counted from 1, so it takes a while until this one is read. */
const PLANTED_FROM = 25;
const NEVER_WRITTEN = 999_999;

/** Changes a value that a reader received, which only the last check finds. */
function plant(_topic: string, event: HistoryEvent): void {
  const polls = 'polls' in event ? event.polls : undefined;
  for (const { records } of polls ?? []) {
    for (const record of records as [offset: number, value: number | string][]) {
      if (Number(record[1]) >= PLANTED_FROM) record[1] = NEVER_WRITTEN;
    }
  }
}

test('the shortest time of faults is found for a failure that shows only at the end', async () => {
  const options: SimulationOptions = {
    seed: 5,
    profile: { shapes: [[1, 0, 0]], settings: ['tuned'], scenarios: [], faults: [{ resets: 1 }] },
    chaosMs: 16_000,
    onHistory: plant,
  };
  const failure = await failureOf(options);
  assert.ok(failure !== undefined && !failure.isInChaos, String(failure));
  const shortest = await shorten(failure, options);
  const { chaosMs, hash, events, message } = shortest;
  assert.ok(chaosMs > 1_000 && chaosMs < 15_000, `${chaosMs} ms`);

  const again = await failureOf({ ...options, chaosMs });
  assert.deepEqual([again?.hash, again?.events, again?.message], [hash, events, message]);
  assert.equal(await failureOf({ ...options, chaosMs: chaosMs - 1_000 }), undefined);
});
