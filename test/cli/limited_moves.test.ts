import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { startCluster } from '../../src/testing/index.ts';
import { type CommandOptions, run } from '../support/command_line.ts';
import { until } from '../support/until.ts';

/** Values of a user, which limits of moves must not change for good. */
const KEPT = {
  broker: ['leader.replication.throttled.rate', '7000000'],
  'topic/events': ['follower.replication.throttled.replicas', '9:9'],
} as const;

test('moves copy at a limit, which ends with them or with a command, and leaves the values of users', async () => {
  const cluster = await startCluster({ brokers: 3 });
  after(() => cluster.stop());
  const command = (words: string, options: CommandOptions = {}) =>
    run([...words.split(' '), '-B', cluster.bootstrap.join(',')], options);
  const ok = async (words: string, options?: CommandOptions): Promise<string> => {
    const { code, stderr, stdout } = await command(words, options);
    assert.equal(code, 0, `${words}: ${stderr}${stdout}`);
    return stdout;
  };
  const kept = async () => {
    const values = await Promise.all(
      Object.keys(KEPT).map(entity => ok(`config get ${entity} --set-only -o json`)),
    );
    const set = values.flatMap(text => JSON.parse(text) as { name: string; value: string }[]);
    return set.filter(({ name }) => name.includes('throttled')).map(({ name, value }) => [name, value]);
  };

  await ok('topic create events --assignment 1 -c min.insync.replicas=2');
  const plan = await command('cluster reassign -t events --brokers 2');
  assert.match(plan.stderr, /acks=all can't write to 1 partition \(events-0\).*topic alter events -c min/);
  await ok('topic alter events -c min.insync.replicas=1');
  assert.equal((await command('cluster reassign -t events --brokers 2')).stderr, '');
  const megabytes = `${'x'.repeat(900_000)}\n`.repeat(6);
  await ok('produce events', { input: megabytes });
  for (const [entity, [key, value]] of Object.entries(KEPT)) await ok(`config set ${entity} ${key}=${value}`);

  const slow = await command('cluster reassign -t events --brokers 2 --throttle 1kB --execute', {
    interruptWhen: stdout => stdout.includes('MOVE TO'),
  });
  assert.equal(slow.code, 1);
  assert.match(
    slow.stderr,
    /copy at most 1 kB\/s .* lift this limit: "odradek cluster reassign --throttle none"/,
  );
  assert.match(await ok('cluster reassign --list'), /events-0 .*\n\nReplica moves copy at most 1 kB\/s/);
  assert.match(await ok('cluster health'), /green: Replica moves copy at most 1 kB\/s/);

  assert.match(await ok('cluster reassign --throttle none'), /1 kB\/s is lifted/);
  assert.deepEqual(await kept(), Object.values(KEPT));
  await until(async () => (await ok('cluster reassign --list')) === 'No replicas are being moved.\n');

  const fast = await command('broker drain 2 --replicas --throttle 900MB --execute');
  assert.deepEqual([fast.code, fast.stderr], [0, '']);
  assert.deepEqual(await kept(), Object.values(KEPT));
  assert.match(await ok('cluster reassign --throttle none'), /Moves have no limit/);
});
