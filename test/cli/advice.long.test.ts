import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, test } from 'node:test';
import type { Alerts } from '../../src/console/api/alerts.ts';
import type { Health } from '../../src/console/api/cluster.ts';
import { startCluster } from '../../src/testing/index.ts';
import { run } from '../support/command_line.ts';
import { until } from '../support/until.ts';

const MONITOR = new URL('../../src/monitor/', import.meta.url);
const NOT_GREEN = 10;
const USAGE_ERROR = 2;

/** The values that stand for the placeholders of a command, by the word before them. */
const VALUES: readonly (readonly [before: RegExp, value: string])[] = [
  [/(topic describe|-t) $/, 'orders'],
  [/topic\/$|--partition $/, 'orders'],
  [/(group (describe|delete)|--wait 5m) $/, 'readers'],
  [/topic restore $/, '__consumer_offsets'],
  [/^group seek -t \S+ --to \S+ $/, 'readers'],
  [/--offset $/, '0'],
  [/(transaction (describe|abort)|mirror (status|recopy)) $/, 'none'],
  [/:$/, '0'],
  [/$/, '2'],
];

/** The commands that need a state which a healthy cluster lacks, with what they say about that. */
const REFUSED: readonly (readonly [command: RegExp, answer: RegExp])[] = [
  [/^cluster add-controller/, /is a voter already/],
  [/^broker unregister/, /is alive|runs|replicas/],
  [/^broker drain/, /broker/],
  [/^cluster accept-loss/, /orders/],
  [/^topic restore/, /the trash has nothing/],
  [/^transaction /, /none|producer/i],
  [/^mirror (status|recopy)/, /mirror/i],
  [/^backup status/, /backup/i],
];

/** The commands in the source of all alerts and reasons of health. */
function advisedCommands(): string[] {
  const files = fs
    .readdirSync(MONITOR, { recursive: true, encoding: 'utf8' })
    .filter(name => name.endsWith('.ts'));
  const commands = files.flatMap(name => {
    let source = fs.readFileSync(new URL(name, MONITOR), 'utf8').replaceAll(/\/\*.*?\*\//gs, '');
    source = source.replace(/\$\{shellWord\(`[^`]*`\)\}/, 'orders:0');
    return Array.from(source.matchAll(/['"`]odradek (?=[a-z])((?:\$\{[^}]*\}|[^'"`])+)/g), ([, command]) =>
      command!.replaceAll(
        /\$\{[^}]*\}/g,
        (_, at: number) => VALUES.find(([before]) => before.test(command!.slice(0, at)))![1],
      ),
    );
  });
  return [...new Set(commands)].filter(command => !/ URL$|--watch$/.test(command));
}

async function clusterOf(brokers: number) {
  const settings = {
    'alert.broker.down.for.ms': 0,
    'offsets.topic.num.partitions': 2,
  };
  const cluster = await startCluster({
    brokers,
    console: true,
    settings,
    topics: { orders: { partitions: 4, replicas: 3 } },
  });
  after(() => cluster.stop());
  const command = (words: string) => {
    const place = words.startsWith('alert ')
      ? ['--http', cluster.consoleUrl!]
      : ['-B', cluster.bootstrap[0]!];
    return run([...words.split(' '), ...place], { input: 'a\n' });
  };
  const read = async <Body>(path: string) =>
    (await (await fetch(`${cluster.consoleUrl}/api/v1/${path}`)).json()) as Body;
  return { cluster, command, read };
}

test('every command that an alert or a reason of health advises runs', async () => {
  const { command } = await clusterOf(3);
  await command('produce orders --partition 0');
  await command('group reset readers -t orders --to earliest --execute');
  const commands = advisedCommands();
  assert.ok(commands.length > 20, commands.join());
  for (const words of commands) {
    const { code, stderr, stdout } = await command(words);
    const said = `${words}: ${code} ${stderr}${stdout}`;
    if (code === 0 || code === NOT_GREEN) continue;
    const [, answer] =
      [...REFUSED, [/^alert test/, /sent nowhere/] as const].find(([refused]) => refused.test(words)) ??
      assert.fail(said);
    assert.notEqual(code, USAGE_ERROR, said);
    assert.match(stderr + stdout, answer, said);
  }
});

for (const brokers of [3, 4]) {
  test(`a cluster of ${brokers} accepts all commands that it advises for a dead broker`, async () => {
    const { cluster, command, read } = await clusterOf(brokers);
    await cluster.broker(brokers).kill();
    await until(async () => (await read<Alerts>('alerts')).alerts.some(({ name }) => name === 'BrokerDown'));
    const [{ alerts }, { reasons, survives }] = [await read<Alerts>('alerts'), await read<Health>('health')];
    assert.deepEqual([reasons[0]!.what, survives], ['BrokerDown', 0]);
    assert.equal(reasons.find(({ what }) => what === 'UnderReplicatedPartitions')?.causedBy, 'BrokerDown');
    assert.ok(alerts.every(({ name }) => name !== 'IsrChurn'));
    const texts = [...alerts.map(({ annotations }) => annotations), ...reasons].flatMap(each =>
      Object.values(each),
    );
    const advised = new Set(
      texts.flatMap(text =>
        Array.from(String(text).matchAll(/(?:^|")odradek ([^"]+)/g), ([, words]) => words!),
      ),
    );
    assert.equal(advised.has(`broker drain ${brokers} --replicas`), brokers > 3);
    for (const words of advised) {
      const { code, stderr } = await command(words);
      assert.ok(code === 0 || code === NOT_GREEN, `${words}: ${code} ${stderr}`);
    }
  });
}
