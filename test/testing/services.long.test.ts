/* Services as users test them, with kafkajs. */
import assert from 'node:assert/strict';
import { after, afterEach, describe, test } from 'node:test';
import { endConsumer } from '../../conformance/kafkajs/client.ts';
import { startCluster } from '../../src/testing/index.ts';
import { consume, send, startConsumer, withSender } from './support/kafkajs.ts';

const textsOf = (records: readonly { readonly value: string | null }[]) => records.map(({ value }) => value);
const numbers = (count: number) => Array.from({ length: count }, (_, index) => String(index));

describe('services that use kafkajs', async () => {
  const cluster = await startCluster({ brokers: 3 });
  after(() => cluster.stop());
  afterEach(() => cluster.heal());

  test('a consumer reads every order though the leader and its coordinator are killed', async () => {
    await cluster.createTopic('orders');
    const seen = new Set<string>();
    const reading = { topic: 'orders', groupId: 'billing' };
    const consumer = await startConsumer(cluster, reading, async ({ message }) => {
      seen.add(String(message.value));
    });
    await withSender(cluster, async sendOrder => {
      for (const order of numbers(30)) {
        if (order === '10') await cluster.leader('orders')!.kill();
        if (order === '20') for (const broker of cluster.brokers) if (!broker.isRunning) await broker.start();
        await sendOrder('orders', order);
      }
    });
    await cluster.until(() => seen.size === 30, { what: 'Every order is read' });
    await endConsumer(consumer);
  });

  test('a payment that fails three times is retried, a hopeless one goes to the dead-letter topic', async () => {
    await cluster.createTopic('payments');
    await cluster.createTopic('payments.dead');
    const attempts = new Map<string, number>();
    const paid: string[] = [];
    await withSender(cluster, async sendOn => {
      const reading = { topic: 'payments', groupId: 'payments' };
      const consumer = await startConsumer(cluster, reading, async ({ message }) => {
        const payment = String(message.value);
        const attempt = (attempts.get(payment) ?? 0) + 1;
        attempts.set(payment, attempt);
        if (attempt > 4) await sendOn('payments.dead', payment);
        else if (payment === 'hopeless' || attempt <= 3) throw new Error('The bank does not answer');
        else paid.push(payment);
      });
      await send(cluster, 'payments', 'slow', 'hopeless', 'last');
      await cluster.until(() => paid.length === 2);
      await endConsumer(consumer);
    });
    assert.deepEqual(paid, ['slow', 'last']);
    assert.deepEqual(textsOf(await cluster.records('payments.dead')), ['hopeless']);
  });

  test('members share the partitions, and take over those of one whose session ends', async () => {
    await cluster.createTopic('parcels', { partitions: 4 });
    const start = (clientId: string) =>
      startConsumer(cluster, { topic: 'parcels', groupId: 'vans', clientId }, async () => {});
    const shares = async () =>
      ((await cluster.group('vans').describe())?.members ?? [])
        .map(({ clientId, partitions }) => `${clientId} ${partitions.length}`)
        .sort();
    const [one, two] = [await start('one'), await start('two')];
    await cluster.until(async () => (await shares()).join() === 'one 2,two 2', { what: 'Both have two' });
    const before = (await cluster.group('vans').describe())!.members.find(
      ({ clientId }) => clientId === 'two',
    );
    await cluster.group('vans').expire('two');
    // The client notices with its next heartbeat, and joins again as a new member.
    await cluster.until(async () => {
      const members = (await cluster.group('vans').describe())?.members ?? [];
      return members.length === 2 && members.every(({ id }) => id !== before!.id);
    });
    await two.disconnect();
    await cluster.until(async () => (await shares()).join() === 'one 4', { what: 'One has all' });
    await one.disconnect();
  });

  test('a record that crosses a slow link arrives late', async () => {
    await cluster.createTopic('letters');
    const leader = cluster.leader('letters')!.id;
    for (const { id } of cluster.brokers) if (id !== leader) cluster.slowLink(leader, id, { delay: '50ms' });
    const startedMs = performance.now();
    await withSender(cluster, sendLetter => sendLetter('letters', 'late'), { idempotent: true });
    assert.ok(
      performance.now() - startedMs >= 100,
      'the record goes to the followers, and their fetches return',
    );
    cluster.heal();
    assert.deepEqual(textsOf(await cluster.records('letters')), ['late']);
  });

  for (const trouble of ['fillDisk', 'failSyncs'] as const) {
    test(`a leader whose disk fails (${trouble}) is replaced, and nothing is lost`, async () => {
      await cluster.createTopic(trouble);
      await send(cluster, trouble, 'before');
      const broken = cluster.leader(trouble)!;
      broken[trouble]();
      await send(cluster, trouble, 'meanwhile');
      assert.notEqual(cluster.leader(trouble)?.id, broken.id);
      cluster.heal();
      await broken.restart();
      // The answer may be lost with the broker, and then the record is sent again.
      const stored = new Set(textsOf(await cluster.records(trouble)));
      assert.deepEqual([...stored], ['before', 'meanwhile']);
    });
  }

  test('a producer goes on while a broker hangs', async () => {
    await cluster.createTopic('calls');
    const hung = cluster.leader('calls')!;
    hung.pause();
    await cluster.until(() => ![undefined, hung.id].includes(cluster.leader('calls')?.id));
    hung.resume();
    await send(cluster, 'calls', 'hello');
    assert.equal((await cluster.records('calls')).length, 1);
  });

  test('a producer goes on while all brokers are restarted in turn', async () => {
    await cluster.createTopic('ticks');
    await withSender(cluster, async sendTick => {
      let isUpgraded = false;
      const upgrade = (async () => {
        for (const broker of cluster.brokers) await broker.restart();
        isUpgraded = true;
      })();
      let count = 0;
      while (!isUpgraded) await sendTick('ticks', String(count++));
      await upgrade;
      const stored = new Set(textsOf(await cluster.records('ticks')));
      assert.deepEqual([...stored], numbers(count));
    });
  });

  test('a consumer that returns after the retention continues with the oldest record', async () => {
    await cluster.createTopic('news', { settings: { 'retention.ms': 86_400_000 } });
    await send(cluster, 'news', 'monday', 'tuesday');
    assert.deepEqual(await consume(cluster, 'reader', 'news', 2), ['monday', 'tuesday']);
    await send(cluster, 'news', 'wednesday');
    await cluster.clock.advance('2d');
    await send(cluster, 'news', 'friday');
    assert.deepEqual(await consume(cluster, 'reader', 'news', 1), ['friday']);
  });

  test('offsets of an empty group expire after a week', async () => {
    await cluster.createTopic('films');
    await send(cluster, 'films', 'one');
    await consume(cluster, 'viewer', 'films', 1);
    await cluster.clock.advance('6d');
    assert.equal((await cluster.group('viewer').describe())?.offsets.length, 1);
    await cluster.clock.advance('8d');
    assert.equal((await cluster.group('viewer').describe())?.offsets.length ?? 0, 0);
  });

  test('each test begins with the same data', async () => {
    await cluster.createTopic('accounts');
    await send(cluster, 'accounts', 'alice');
    const clean = cluster.snapshot();
    for (const name of ['bob', 'carol']) {
      await send(cluster, 'accounts', name);
      assert.deepEqual(await consume(cluster, 'importer', 'accounts', 2), ['alice', name]);
      await cluster.restore(clean);
    }
  });
});

for (const how of ['by itself', 'with start()']) {
  test(`a single broker whose disk was full returns ${how}, at its address`, async t => {
    const cluster = await startCluster({ topics: { orders: {} } });
    t.after(() => cluster.stop());
    const broker = cluster.broker(1);
    const { address } = broker;
    await send(cluster, 'orders', 'before');
    broker.fillDisk();
    await cluster.until(() => !broker.isRunning);
    broker.fillDisk(false);
    await (how === 'by itself' ? cluster.until(() => broker.isRunning) : broker.start());
    await send(cluster, 'orders', 'after');
    assert.deepEqual(
      [broker.address, ...textsOf(await cluster.records('orders'))],
      [address, 'before', 'after'],
    );
  });
}
