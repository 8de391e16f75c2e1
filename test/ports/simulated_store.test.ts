import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { SimulatedStore } from '../../src/simulation/store/simulated_store.ts';
import { checkStore } from '../../src/store/check_store.ts';
import { STORE_CONTRACT } from './store_contract.ts';

function world() {
  const time = new SimulatedTime();
  const service = new SimulatedStore(new SimulatedClock(time), new SeededRandom(1));
  service.pageSize = 2;
  const store = service.portFor(new SimulatedClock(time)).open({ kind: 's3', bucket: 'b', prefix: 'p/' });
  return { time, service, store };
}

for (const [name, check] of Object.entries(STORE_CONTRACT)) {
  test(`the simulated store ${name}`, () => {
    const { store, time } = world();
    return time.run(check(store));
  });
}

test('the check names what a store lacks', async () => {
  for (const [faults, message] of [
    [{ ignoresConditions: true }, /ignores conditional writes/],
    [{ wrongBodyChance: 1 }, /wrong bytes/],
    [{ isFull: true }, /QuotaExceeded/],
    [{ delayMs: () => 60_000 }, /no answer in time/],
  ] as const) {
    const { service, store, time } = world();
    service.faults = faults;
    assert.match(
      String(await time.run(checkStore(store, new SeededRandom(1), { conditionalPut: true }))),
      message,
    );
  }
});
