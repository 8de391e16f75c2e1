import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PartitionLog } from '../../../src/log/partition_log.ts';
import { asOffset } from '../../../src/model/ids.ts';
import { wait } from '../../../src/model/wait.ts';
import { splitBatches } from '../../../src/records/split_batches.ts';
import { append, batchOf, shown } from '../../support/log_world.ts';
import { SWEEP_STEP } from '../../support/sweep.ts';
import { JournalWorld } from './journal_world.ts';

/* The power fails before each disk operation in turn, and again during the replay. */

const STEPS = 30;
const OPTIONS = { settings: { 'log.journal.bytes': '40000' }, config: { segmentBytes: 44_000 } };

/** The batches that a log must have after a crash, and those that it may have. */
interface Expected {
  acknowledged: string[];
  written: string[];
}

async function use(world: JournalWorld, log: PartitionLog, expected: Expected): Promise<void> {
  const { clock } = world;
  const random = world.random.fork();
  for (let step = 0; step < STEPS; step++) {
    if (random.chance(0.06) && log.endOffset > 3n) {
      const kept = Number(log.endOffset) - 2;
      expected.acknowledged = expected.acknowledged.slice(0, kept);
      if ((await log.truncateTo(asOffset(BigInt(kept)))) !== undefined) return;
      expected.written = expected.written.slice(0, kept);
    }
    for (let count = random.pick([1, 1, 2]); count > 0; count--) {
      const batch = batchOf(`step${step}`, {
        valueBytes: random.chance(0.05) ? 35_000 : random.pick([10, 1_000, 5_000]),
      });
      append(log, batch);
      expected.written.push(...shown(splitBatches(batch).batches));
    }
    if ((await log.awaitDurable(log.endOffset)) !== undefined) return;
    expected.acknowledged = [...expected.written];
    await wait(clock, random.pick([0, 0, 20, 300]));
  }
}

/** @returns whether the crash came before the end */
async function trial(operations: number): Promise<boolean> {
  const world = await JournalWorld.start(2, { ...OPTIONS, seed: 1 + (operations % 3) });
  const expected = (await world.contents()).map(all => ({ acknowledged: [...all], written: [...all] }));
  const uses = world.opened.map((log, at) => use(world, log, expected[at]!));
  world.crashAfter(operations, operations % 5 === 0 ? 'end-process' : undefined);
  void Promise.allSettled(uses);
  await world.time.advance(20_000);
  if (world.device.faults !== undefined) return false;
  world.kill();
  world.crashAfter(world.random.below(60));
  const { run } = world;
  world.run = async promise => await promise;
  void world.tryStart().catch(() => {});
  world.run = run;
  await world.time.advance(100);
  world.device.faults = undefined;
  world.crash({ random: world.random });
  await world.startWith();
  for (const [at, found] of (await world.contents()).entries()) {
    const { acknowledged, written } = expected[at]!;
    assert.ok(found.length >= acknowledged.length, `log ${at} lacks records after operation ${operations}`);
    assert.ok(
      found.every((batch, index) => batch === written[index]),
      `log ${at} has others after operation ${operations}`,
    );
  }
  assert.equal(world.wholeCount, 2, `after operation ${operations}`);
  return true;
}

test('a power cut at any step of appends, trims, rolls, truncations and the replay loses and revives nothing', async () => {
  let operations = 0;
  while (await trial(operations)) operations += SWEEP_STEP;
  assert.ok(operations > 300, `${operations} operations`);
});
