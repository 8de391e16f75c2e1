/* Runs the procedures of the manual that need a cluster of their own. operating.long.test.ts explains the code blocks. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { CONTROLLERS_ABOVE, HTTP_BELOW } from '../../src/cluster/local_layout.ts';
import { freePort } from '../support/cluster_port.ts';
import { Workplace } from '../support/node_process.ts';
import { followOn, PlayMachine } from './play_machine.ts';
import { readSteps } from './steps_of_document.ts';

const ON_LINUX = { skip: process.platform !== 'linux' && 'the procedures are for Linux' };
const NAMES = ['log1', 'log2', 'log3', 'workstation'] as const;
type Machines = Record<(typeof NAMES)[number], PlayMachine>;

// The folder is removed after the tests have stopped their nodes.
const place = await Workplace.make();
const stepsOf = (page: string) => readSteps(fs.readFileSync(`docs/${page}.md`, 'utf8'));

/** Machines with the package installed. Each node has a loopback address of its own. */
async function install(context: TestContext, folder: string): Promise<Machines> {
  const port = await freePort([-HTTP_BELOW, 0, CONTROLLERS_ABOVE, 2 * CONTROLLERS_ABOVE]);
  const addresses = new Map([
    ['log1,log2,log3', `127.0.0.1,127.0.0.2,127.0.0.3 --port ${port}`],
    ['broker-1 log1', 'broker-1 127.0.0.1'],
  ]);
  for (const [at, name] of NAMES.entries()) {
    const host = `127.0.0.${(at % 3) + 1}`;
    addresses.set(`${name}:9092`, `${host}:${port}`);
    addresses.set(`${name}:9093`, `${host}:${port + CONTROLLERS_ABOVE}`);
    addresses.set(`${name}:9080`, `${host}:${port - HTTP_BELOW}`);
  }
  const packageFolder = place.path('installed');
  fs.cpSync('systemd', path.join(packageFolder, 'systemd'), { recursive: true });
  const all = NAMES.map(
    name => new PlayMachine(name, { root: place.path(folder), packageFolder, addresses }),
  );
  context.after(() => Promise.all(all.map(machine => machine.stop('SIGKILL'))));
  for (const machine of all) await machine.follow(stepsOf('deployment/systemd')[0]!, 'deployment/systemd');
  return Object.fromEntries(all.map(machine => [machine.name, machine])) as Machines;
}

async function follow(machines: Machines, page: string): Promise<void> {
  for (const step of stepsOf(page)) await followOn(Object.values(machines), step, page);
}

/** Repeats the commands until they print the text. */
function eventually(machine: PlayMachine, commands: string, printed: string): Promise<void> {
  const block = { info: 'sh again', text: commands, line: 0 };
  return machine.follow({ block, heading: '', expected: [{ ...block, text: printed }] }, commands);
}

test('a secured cluster works after a CA rotation, and refuses the old CA', ON_LINUX, async context => {
  const machines = await install(context, 'secured');
  const { log1, workstation } = machines;
  await follow(machines, 'deployment/security');
  assert.ok(fs.existsSync(log1.here('/srv/disk1/odradek/meta.properties')));
  await follow(machines, 'operations/rotate-certificates');

  // The restart makes the other nodes open and accept new connections.
  await log1.run('systemctl restart odradek');
  const admin = 'odradek --profile secured/admin.properties';
  await eventually(workstation, `${admin} cluster health`, '…\nBrokers 3 of 3 serve\n…');
  const write = `${admin} topic create orders -p 3 -r 3 -c min.insync.replicas=3; seq 9 | ${admin} produce orders`;
  assert.equal((await workstation.run(write)).code, 0);

  const [host, port] = machines.log2.address(9092).split(':');
  const asNode = (folder: string) =>
    workstation.run(
      `odradek topic list -B ${host}:${Number(port) + 2 * CONTROLLERS_ABOVE} -X security.protocol=SSL -X default.api.timeout.ms=5000 -X ssl.truststore.location=both.pem -X ssl.keystore.location=${folder}/broker-1.pem`,
    );
  assert.match((await asNode('next')).text, /orders/);
  assert.equal((await asNode('secured')).code, 1);
});

test('one node grows to three, which survive its loss', ON_LINUX, async context => {
  const machines = await install(context, 'grown');
  const { log1, log2 } = machines;
  log1.writeFile(
    '/etc/odradek/server.properties',
    `listeners=PLAINTEXT://log1:9092,CONTROLLER://127.0.0.4:${log1.address(9093).split(':')[1]}
http.listeners=
log.dirs=/srv/disk1/odradek
offsets.topic.num.partitions=3
group.initial.rebalance.delay.ms=0`,
  );
  await log1.run('systemctl start odradek');
  await eventually(log1, 'odradek topic create orders -p 3', '…\norders created');
  const read = 'odradek consume orders --group billing --exit-at-end 2>/dev/null';
  assert.equal((await log1.run(`seq 100 | odradek produce orders; ${read} | wc -l`)).text, '100\n');

  await follow(machines, 'operations/one-node-to-three');
  await follow(machines, 'operations/quotas');
  await log1.stop('SIGKILL');

  await eventually(log2, 'odradek consume orders --exit-at-end | wc -l', '100');
  assert.equal((await log2.run(`echo later | odradek produce orders; ${read}`)).text, 'later\n');
  assert.match((await log2.run('odradek quota list')).text, /importer/);
});
