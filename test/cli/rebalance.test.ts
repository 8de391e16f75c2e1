import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import { startCluster } from '../../src/testing/index.ts';
import { type CommandOptions, run } from '../support/command_line.ts';
import { until } from '../support/until.ts';

async function start() {
  const cluster = await startCluster({ brokers: 3 });
  after(() => cluster.stop());
  const command = (words: string, options: CommandOptions = {}) =>
    run([...words.split(' '), '--bootstrap-server', cluster.bootstrap.join(',')], options);
  const ok = async (words: string, options?: CommandOptions): Promise<string> => {
    const { code, stderr, stdout } = await command(words, options);
    assert.equal(code, 0, `${words}: ${stderr}${stdout}`);
    return stdout;
  };
  await ok('config set broker self.healing.max.disk.usage=1');
  await ok('topic create events --assignment 1:2,1:2,1:2 -c min.insync.replicas=1');
  return { command, ok };
}

test('rebalance shows its plan, copies at a limit, can be cancelled, and leaves a drained broker alone', async () => {
  const { command, ok } = await start();
  for (const partition of [0, 1, 2])
    await ok(`produce events --partition ${partition}`, { input: `${'x'.repeat(900_000)}\n`.repeat(3) });
  const plan = await ok('cluster rebalance --sample 0s');
  assert.match(plan, /^3 +0 -> 2 +0 -> 1 +0 B -> 5\.\d MiB/m);
  assert.match(plan, /events-\d +1,2 +\d,\d +2\.6 MiB +evens out replicas/);
  await ok('config set broker self.healing.balance.bytes.per.second=1024');
  const slow = command('cluster rebalance --sample 0s --execute');
  await until(async () => /evens out replicas/.test(await ok('cluster reassign --list')));
  assert.match(await ok('topic list'), /^events +3 +2 +ok$/m);
  await ok('cluster rebalance --cancel --execute');
  const { code, stderr } = await slow;
  assert.equal(code, 1);
  assert.match(stderr, /were cancelled/);
  assert.equal(await ok('cluster reassign --list'), 'No replicas are being moved.\n');

  await ok('config unset broker self.healing.balance.bytes.per.second');
  await ok('cluster rebalance --sample 0s --execute');
  assert.match(await ok('cluster rebalance --sample 0s'), /No move would improve/);
  const described = JSON.parse(await ok('broker list -o json')) as { leaders: number }[];
  assert.deepEqual(
    described.map(({ leaders }) => leaders),
    [1, 1, 1],
  );

  await ok('broker drain 3 --replicas --execute');
  assert.match(await ok('cluster rebalance --sample 0s'), /Broker 3 gets nothing, because it was drained/);
  assert.match(await ok('cluster rebalance --sample 0s --include 3'), /^3 +0 -> 2 /m);
});

test('kafka-reassign-partitions --generate prints a plan that --execute takes', async () => {
  const { command, ok } = await start();
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-generate-'));
  after(() => fs.rmSync(folder, { recursive: true }));
  const [topics, plan] = [path.join(folder, 'topics.json'), path.join(folder, 'plan.json')];
  fs.writeFileSync(topics, '{"version":1,"topics":[{"topic":"events"}]}');
  const generate = `kafka-reassign-partitions --generate --topics-to-move-json-file ${topics} --broker-list`;
  assert.match((await command(`${generate} 3`)).stderr, /events-0 has 2 replicas/);
  const [, current, , title, proposed] = (await ok(`${generate} 2,3`)).split('\n');
  assert.equal(title, 'Proposed partition reassignment configuration');
  const replicasIn = (text: string) =>
    (JSON.parse(text) as { partitions: { replicas: number[] }[] }).partitions.map(each =>
      each.replicas.toSorted().join(),
    );
  assert.deepEqual(
    [replicasIn(current!), replicasIn(proposed!)],
    [Array(3).fill('1,2'), Array(3).fill('2,3')],
  );
  fs.writeFileSync(plan, proposed!);
  await ok(`kafka-reassign-partitions --reassignment-json-file ${plan} --execute`);
  await ok(`kafka-reassign-partitions --reassignment-json-file ${plan} --verify`);
});
