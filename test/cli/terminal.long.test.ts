import assert from 'node:assert/strict';
import fs from 'node:fs';
import { before, describe, test } from 'node:test';
import { clusterPort } from '../support/cluster_port.ts';
import { Workplace } from '../support/node_process.ts';
import { CTRL_C, CTRL_D, type PseudoTerminal, withoutTerminals } from '../support/pseudo_terminal.ts';

const READY = /^\{"event":"ready".*"PLAINTEXT":"([^"]+)".*"http":\["([^"]+)"\]\}$/m;

describe('the built program on a terminal', { skip: withoutTerminals }, async () => {
  const place = await Workplace.make();
  const env = { ODRADEK_HTTP: '' };
  const listeners = 'listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0';
  const settings = [listeners, 'http.listeners=http://127.0.0.1:0', `log.dirs=${place.path('data')}`];
  const serve = ['serve', ...settings.flatMap(each => ['--override', each])];
  let node: PseudoTerminal;

  before(async () => {
    node = place.runOnTerminal(serve);
    const [, address, http] = await node.prints(READY);
    env.ODRADEK_HTTP = `http://${http}`;
    fs.mkdirSync(place.path('config/odradek'), { recursive: true });
    fs.writeFileSync(
      place.path('config/odradek/default.properties'),
      `\uFEFFbootstrap.servers=${address}\r\n`,
    );
  });

  test('serve logs readable lines', () => {
    assert.match(node.printed, /^\[\d\d:\d\d:\d\d\.\d{3}\] INFO: Odradek starts \{"version"/m);
  });

  test('typed lines are produced and consumed', async () => {
    const producer = place.runOnTerminal(['produce', 'typed'], env);
    await producer.prints(/Ctrl-D ends the input/);
    producer.type(`first\rsecond\r${CTRL_D}`);
    await producer.prints(/2 records acknowledged/);
    assert.equal(await producer.ended(), 0);
    const consumer = place.runOnTerminal(['consume', 'typed'], env);
    await consumer.prints(/first\n(.*\n)*second/);
    consumer.type(CTRL_C);
    assert.equal(await consumer.ended(), 0);
  });

  test('a new password is asked for twice and not shown', async () => {
    const typed = place.runOnTerminal(['user', 'add', 'typist'], env);
    await typed.prints(/Password of typist: /);
    typed.type('correct horse\r');
    await typed.prints(/The same again: /);
    typed.type('correct horse\r');
    assert.equal(await typed.ended(), 0, typed.printed);
    assert.match(typed.printed, /typist +added/);
    assert.doesNotMatch(typed.printed, /horse/);
  });

  const COMMANDS = [
    'topic create made --if-not-exists',
    'topic list',
    'topic list -o yaml',
    'topic describe made',
    'topic offsets made',
    'group list',
    'cluster info',
    'cluster health',
    'cluster quorum',
    'broker list',
    'broker describe 1',
    'config get topic/made',
    'alert list',
    'logdirs',
    'api-versions',
    'bench --seconds 1',
    'completion bash',
    'config describe num.partitions',
  ];
  test('commands find the cluster through the default profile, and succeed', async () => {
    for (const command of COMMANDS) {
      const terminal = place.runOnTerminal(command.split(' '), env);
      assert.equal(await terminal.ended(), 0, `odradek ${command}:\n${terminal.printed}`);
    }
  });

  test('serve prints a readable error if it cannot start', async () => {
    const second = place.runOnTerminal(serve);
    await second.prints(/^odradek: .*data is in use by another process/m);
    assert.equal(await second.ended(), 1);
  });

  test('Ctrl-C shuts serve down cleanly', async () => {
    node.type(CTRL_C);
    assert.equal(await node.ended(), 0);
    assert.match(node.printed, /Odradek ends/);
  });

  test('dev lists its brokers, and ends with Ctrl-C', async () => {
    const port = String(await clusterPort(1));
    const cluster = place.runOnTerminal([
      'dev',
      '--brokers',
      '1',
      '--port',
      port,
      '--data',
      place.path('dev'),
    ]);
    await cluster.prints(/Ctrl-C stops all/);
    cluster.type(CTRL_C);
    assert.equal(await cluster.ended(), 0, cluster.printed);
  });
});
