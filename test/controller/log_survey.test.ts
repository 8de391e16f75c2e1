import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UnregisterBrokerRequest } from '../../src/messages/64_unregister_broker.ts';
import { directoryOf, Harness, request } from './harness.ts';

interface Survey {
  /** The last leader epoch and the end of each broker's log; undefined for a broker that does not come back. */
  readonly ends: readonly (readonly [leaderEpoch: number, endOffset: bigint] | undefined)[];
  readonly leader: number;
  readonly waitsMs?: number;
}

const SURVEYS: readonly (readonly [what: string, survey: Survey])[] = [
  [
    'the longest log',
    {
      ends: [
        [3, 200n],
        [3, 150n],
        [3, 100n],
      ],
      leader: 1,
    },
  ],
  [
    'the log of the latest epoch',
    {
      ends: [
        [3, 200n],
        [4, 150n],
        [2, 300n],
      ],
      leader: 2,
    },
  ],
  [
    'the longest log of the brokers that came back in time',
    { ends: [undefined, [3, 150n], [3, 100n]], leader: 2, waitsMs: 30_000 },
  ],
];

for (const [what, { ends, leader, waitsMs = 0 }] of SURVEYS) {
  test(`when the disk of the last leader is outdated, ${what} leads`, async () => {
    const harness = await new Harness({ settings: ['min.insync.replicas=1'] }).lead();
    await harness.start([1, 2, 3]);
    await harness.createAssigned('a', [[3, 1, 2]]);
    const { id } = harness.topic('a');
    await harness.heartbeat(3, { lastChanges: [{ directory: directoryOf(3, 0), offset: 90n }] });
    for (const broker of [1, 2, 3]) {
      harness.kill(broker);
      await harness.pass(2400);
    }
    assert.deepEqual(harness.partition('a').lastKnownElr, [3]);
    const wholeLogs = [{ topicId: id, partitions: [0] }];
    await harness.start([3], { run: 1, wholeLogs, lastChanges: [40n] });
    assert.deepEqual([harness.partition('a').leader, harness.partition('a').elr], [-1, []]);
    for (const broker of [1, 2]) {
      if (ends[broker - 1] !== undefined) await harness.start([broker], { run: 1, wholeLogs });
    }
    await harness.pass(1000);
    for (const [index, end] of ends.entries()) {
      if (end === undefined) continue;
      const asked = await harness.heartbeat(index + 1);
      assert.deepEqual(asked.wantedLogEnds, [{ topicId: id, partitions: [0] }]);
      const [leaderEpoch, endOffset] = end;
      const partitions = [{ partitionIndex: 0, leaderEpoch, endOffset }];
      await harness.heartbeat(index + 1, { logEnds: [{ topicId: id, partitions }] });
    }
    if (waitsMs > 0) {
      await harness.pass(waitsMs - 5000);
      assert.equal(harness.partition('a').leader, -1);
    }
    await harness.pass(6000);
    assert.deepEqual([harness.partition('a').leader, harness.partition('a').isr], [leader, [leader]]);
    assert.deepEqual((await harness.heartbeat(1 + (leader % 3))).wantedLogEnds, []);
  });
}

/** All replicas are down. Brokers 1 and 2 are eligible, and broker 1 was the last leader. */
async function withoutLeader(others: readonly number[] = []): Promise<Harness> {
  const harness = await new Harness({ settings: ['min.insync.replicas=2'] }).lead();
  await harness.start([1, 2, ...others]);
  await harness.createAssigned('a', [[...others, 2, 1]]);
  await harness.heartbeat(2, { lastChanges: [{ directory: directoryOf(2, 0), offset: 90n }] });
  for (const broker of [...others, 2, 1]) {
    harness.kill(broker);
    await harness.pass(2400);
  }
  assert.deepEqual([harness.partition('a').elr, harness.partition('a').lastKnownElr], [[1, 2], [1]]);
  return harness;
}

async function report(harness: Harness, broker: number, endOffset: bigint): Promise<void> {
  await harness.pass(1000);
  const partitions = [{ partitionIndex: 0, leaderEpoch: 0, endOffset }];
  await harness.heartbeat(broker, { logEnds: [{ topicId: harness.topic('a').id, partitions }] });
}

const OUTDATED = { run: 1, lastChanges: [40n] };

for (const order of [
  [1, 2],
  [2, 1],
]) {
  test(`a last leader that may lack records is compared with an eligible replica whose disk is outdated (${order})`, async () => {
    const harness = await withoutLeader();
    for (const id of order) await harness.start([id], id === 2 ? OUTDATED : { run: 1 });
    await report(harness, 1, 10n);
    await report(harness, 2, 20n);
    await harness.pass(6000);
    assert.equal(harness.partition('a').leader, 2);
  });

  for (const [endOffset, leader] of [
    [10n, 2],
    [30n, 1],
  ] as const) {
    test(`a comparison waits for a last leader that has stopped again (${order}; its log ends at ${endOffset})`, async () => {
      const harness = await withoutLeader();
      for (const id of order) {
        await harness.start([id], id === 2 ? OUTDATED : { run: 1 });
        if (id === 1) harness.kill(1);
        await harness.pass(2400);
      }
      await report(harness, 2, 20n);
      await harness.pass(40_000);
      assert.equal(harness.partition('a').leader, -1);
      await harness.start([1], { run: 2 });
      await report(harness, 1, endOffset);
      await harness.pass(6000);
      assert.equal(harness.partition('a').leader, leader);
    });
  }
}

test('a comparison no longer waits for a last leader that is unregistered', async () => {
  const harness = await withoutLeader();
  await harness.start([2], OUTDATED);
  await harness.controller.unregisterBroker(request(UnregisterBrokerRequest, { brokerId: 1 }));
  await report(harness, 2, 20n);
  await harness.pass(40_000);
  assert.equal(harness.partition('a').leader, 2);
});

for (const [endOffset, leader] of [
  [10n, 2],
  [30n, -1],
] as const) {
  test(`a last leader that stops after its report is only awaited if its log is better (it ends at ${endOffset})`, async () => {
    const harness = await withoutLeader([3]);
    await harness.start([2], OUTDATED);
    await harness.start([1], { run: 1 });
    await report(harness, 1, endOffset);
    await report(harness, 2, 20n);
    harness.kill(1);
    await harness.pass(40_000);
    assert.equal(harness.partition('a').leader, leader);
  });
}

test('a replica that comes back just after a long awaited last leader is compared too', async () => {
  const harness = await withoutLeader([3]);
  await harness.start([1], { run: 1 });
  harness.kill(1);
  await harness.pass(2400);
  await harness.start([2], OUTDATED);
  await report(harness, 2, 20n);
  await harness.pass(40_000);
  await harness.start([1], { run: 2 });
  await report(harness, 1, 10n);
  await harness.pass(5000);
  await harness.start([3], { run: 1 });
  await report(harness, 3, 30n);
  await harness.pass(6000);
  assert.equal(harness.partition('a').leader, 3);
});
