import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ControllerChannel } from '../../../src/handlers/controller_channel.ts';
import type { MetadataImage } from '../../../src/metadata/image/metadata_image.ts';
import type { Logger } from '../../../src/model/ports.ts';
import type { Alert, AlertState } from '../../../src/monitor/alerts/alert.ts';
import { AlertStore } from '../../../src/monitor/alerts/state/alert_store.ts';
import { MemoryKeeper } from '../../../src/monitor/alerts/state/memory_keeper.ts';
import type { AlertMemory } from '../../../src/monitor/alerts/state/stored_state.ts';
import { SimulatedClock } from '../../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../../src/simulation/simulated_time.ts';

const NODE = '1';

const memoryWith = (state: AlertState, foundMs = 0, summary = ''): AlertMemory => ({
  alerts: [{ fingerprint: 'a', state, sinceMs: 0, foundMs, annotations: { summary } } as unknown as Alert],
  told: [],
  telling: [],
});

/** The keeper of a node, with a controller that takes every write. */
function keeperOfNode() {
  const time = new SimulatedTime();
  let settings = new Map<string, string>();
  let writes = 0;
  const send = async (_api: unknown, request: { resources: { configs: Record<string, string>[] }[] }) => {
    const { name, value } = request.resources[0]!.configs[0]!;
    settings = new Map(value === null ? [] : [[name!, value!]]);
    writes++;
    return { responses: [] };
  };
  const store = new AlertStore({
    image: () => ({ configs: { of: () => settings } }) as unknown as MetadataImage,
    channel: { send } as unknown as ControllerChannel,
  });
  const logger = { warn: assert.fail } as unknown as Logger;
  const keeper = new MemoryKeeper({ clock: new SimulatedClock(time), logger, store, nodeId: NODE });
  /** @returns the number of writes */
  const runForMinute = async (memoryAt = (nowMs: number) => memoryWith('resolved', nowMs)) => {
    writes = 0;
    for (let second = 0; second < 60; second++) {
      await keeper.save(memoryAt(time.nowMs));
      await time.advance(1_000);
    }
    return writes;
  };
  return { runForMinute, store };
}

test('a state is written again after a late request has overwritten it', async () => {
  const { runForMinute, store } = keeperOfNode();
  assert.equal(await runForMinute(), 1);
  await store.saveMemory(memoryWith('firing'), NODE);
  assert.equal(await runForMinute(), 1);
  assert.equal(store.memory(NODE)?.alerts[0]?.state, 'resolved');
});

test('a state that the controller has removed is not written again', async () => {
  const { runForMinute, store } = keeperOfNode();
  await runForMinute();
  await store.forgetMemory(NODE);
  assert.equal(await runForMinute(), 0);
});

test('a changing figure in the text of an alert is written once a minute', async () => {
  const { runForMinute, store } = keeperOfNode();
  const changing = (nowMs: number) => memoryWith('firing', nowMs, `for ${nowMs / 1000} s`);
  for (const seconds of [0, 60, 120]) {
    assert.equal(await runForMinute(changing), 1);
    assert.equal(store.memory(NODE)?.alerts[0]?.annotations['summary'], `for ${seconds} s`);
  }
  const steady = (nowMs: number) => memoryWith('firing', nowMs, 'steady');
  assert.equal(await runForMinute(steady), 1);
  assert.equal(await runForMinute(steady), 0);
});
