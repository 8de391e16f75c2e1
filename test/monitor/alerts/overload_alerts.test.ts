import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MEMORY_RULES, type MemoryView } from '../../../src/monitor/alerts/rules/memory_rules.ts';
import { findingsOf } from '../../../src/monitor/alerts/rules/rule.ts';
import { ClusterWorld } from '../../support/cluster_world.ts';

const MIB = 1024 * 1024;

const found = (view: Omit<MemoryView, 'nodeId'>) =>
  MEMORY_RULES.flatMap(({ find, name }) =>
    findingsOf(find({ nodeId: 2, ...view }, 0.8)).findings!.map(({ summary }) => `${name}: ${summary}`),
  ).join('\n');

test('an alert comes before the budget of the broker or of a partition is full, and another with refusals', () => {
  const withProducers = (count: number, limit: number, isRefusing = false) =>
    found({
      producers: {
        count,
        limit,
        isRefusing,
        fullest: { name: 'orders-0', count },
        refusals: 0,
        evictions: 0,
      },
    });
  assert.equal(withProducers(800, 1_000), '');
  assert.match(
    withProducers(801, 1_000),
    /^ManyProducers: Broker 2 .* 801 producers, counting a producer once for each partition that it writes to, and the broker's limit is 1,000\. Partition orders-0 .*$/,
  );
  assert.match(withProducers(170_000, 1_000_000), /^ManyProducers: .* 170,000, with a limit of 200,000/);
  assert.match(withProducers(1_000, 1_000, true), /\nProducersRefused: Broker 2 refuses/);
});

test('MemoryLow tells the heap from the container', () => {
  const limits = { heapBytes: 256 * MIB, totalBytes: 512 * MIB };
  const using = (heap: number, total: number) =>
    found({ memory: { limits, used: { heapBytes: heap * MIB, totalBytes: total * MIB } } });
  assert.equal(using(200, 400), '');
  assert.match(using(230, 400), /^MemoryLow: Node 2 uses 230 of its 256 MiB of heap.*$/);
  assert.match(using(200, 480), /^MemoryLow: Node 2 uses 480 of its 512 MiB of memory.*container.*$/);
});

test('BrokerHangs fires for a paused controller and resolves, but does not fire for a killed broker', async () => {
  const world = new ClusterWorld({ combined: 3 });
  await world.start();
  await world.time.advance(5_000);
  const victim = world.active!;
  const hanging = () =>
    world.all
      .filter(machine => machine !== victim)
      .flatMap(({ node }) => node!.monitor.alerting!.alerts)
      .filter(({ labels, resolvedMs }) => labels['alertname'] === 'BrokerHangs' && resolvedMs === undefined)
      .map(({ labels }) => Number(labels['broker']));
  victim.pause();
  await world.time.advance(20_000);
  assert.deepEqual(new Set(hanging()), new Set([victim.id]));
  victim.resume();
  await world.until(() => hanging().length === 0);
  victim.kill();
  await world.time.advance(20_000);
  assert.deepEqual(hanging(), []);
});
