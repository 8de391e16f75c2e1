import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OpenFiles } from '../../src/log/files/open_files.ts';
import { SimulatedMount } from '../../src/simulation/simulated_mount.ts';
import { BareReplicas } from '../support/bare_replicas.ts';
import { ok } from '../support/log_world.ts';
import { producerBatch } from '../support/partition_world.ts';

const PARTITIONS = 160;
const KEPT_FILES = 20;

for (const caching of ['false', 'true']) {
  test(`leaders and followers wait for syncs instead of opening more files (write.caching=${caching})`, async context => {
    Object.defineProperty(SimulatedMount.prototype, 'maxKeptFiles', {
      value: KEPT_FILES,
      configurable: true,
    });
    context.after(() => Reflect.deleteProperty(SimulatedMount.prototype, 'maxKeptFiles'));
    const topic = { 'write.caching': caching };
    const world = await new BareReplicas({ brokers: 2, partitions: PARTITIONS, syncMs: 5, topic }).start();
    let mostOpen = 0;
    const { open } = OpenFiles.prototype;
    context.mock.method(
      OpenFiles.prototype,
      'open',
      function (this: OpenFiles, ...args: Parameters<typeof open>) {
        mostOpen = Math.max(mostOpen, this.openCount);
        return open.apply(this, args);
      },
    );
    const all = Array.from({ length: PARTITIONS }, (_, index) => world.leader(index).partition(index));
    const produced = [...all, ...all].map(each =>
      each.produce(producerBatch(), { requiredAcks: -1, log: each.log }),
    );
    const offsets = (await world.time.run(Promise.all(produced))).map(each => ok(each).firstOffset);
    assert.deepEqual(offsets, [...all.map(() => 0n), ...all.map(() => 1n)]);
    await world.until(
      () => all.every(({ isr, log }) => log?.highWatermark === 2n && isr.length === 2),
      'replicated',
    );
    assert.ok(mostOpen <= KEPT_FILES + 16, `${mostOpen} files were open`);
  });
}
