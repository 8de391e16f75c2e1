/* Runs the commands of docs/operations/disaster-recovery.md on a secured cluster that loses two of its three machines under load. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { TerminalContext } from '../../src/cli/terminal_context.ts';
import { createTopics } from '../../src/client/admin/topics.ts';
import type { ClusterClient } from '../../src/client/cluster_client.ts';
import { commitOffsets, fetchOffsets } from '../../src/client/group/group_offsets.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { TransactionalProducer } from '../../src/client/transaction/transactional_producer.ts';
import { CONTROLLERS_ABOVE, HTTP_BELOW } from '../../src/cluster/local_layout.ts';
import { failed } from '../../src/model/failure.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { ok } from '../disaster_recovery/ruins.ts';
import { freePort } from '../support/cluster_port.ts';
import { run } from '../support/command_line.ts';
import { Workplace } from '../support/node_process.ts';
import { until } from '../support/until.ts';
import { followOn, PlayMachine } from './play_machine.ts';
import { readSteps } from './steps_of_document.ts';

const DOCUMENT = 'docs/operations/disaster-recovery.md';
const NEW_PORTS_ABOVE = 3 * CONTROLLERS_ABOVE;
const PARTITIONS = [0, 1, 2].map(asPartitionIndex);
const NEW_PASSWORD = 'the-new-password';
const INSTALL = `npm install --prefix /opt/odradek/current
ln -s /opt/odradek/current/node_modules/.bin/odradek /usr/local/bin/odradek
cp /opt/odradek/current/node_modules/odradek/systemd/odradek.service /etc/systemd/system/
mkdir -p /etc/odradek /srv/disk1/odradek
echo ${NEW_PASSWORD} > new-password.txt`;

async function securedMachines(place: Workplace): Promise<PlayMachine[]> {
  const steps = [-HTTP_BELOW, 0, CONTROLLERS_ABOVE, 2 * CONTROLLERS_ABOVE, NEW_PORTS_ABOVE];
  const first = await freePort(steps.flatMap(step => [step, step + 1, step + 2]));
  assert.equal((await run(['secure', 'init', place.path('secured'), '--port', `${first}`])).code, 0);
  const packageFolder = place.path('installed');
  fs.cpSync('systemd', path.join(packageFolder, 'systemd'), { recursive: true });
  const addresses = new Map<string, string>();
  for (const id of [1, 2, 3]) {
    const at = (above: number) => `127.0.0.1:${first + id - 1 + above}`;
    addresses.set(`log${id}:9092`, at(0)).set(`log${id}:9080`, at(-HTTP_BELOW));
    addresses.set(`log${id}:9093`, at(CONTROLLERS_ABOVE)).set(`new${id}:9093`, at(NEW_PORTS_ABOVE));
  }
  const machines = [1, 2, 3].map(
    id => new PlayMachine(`log${id}`, { root: place.path('machines'), packageFolder, addresses }),
  );
  const secured = (name: string) => fs.readFileSync(place.path(`secured/${name}.properties`), 'utf8');
  for (const [at, machine] of machines.entries()) {
    assert.equal((await machine.run(INSTALL)).code, 0);
    const own = machine.here(
      'log.dirs=/srv/disk1/odradek\noffsets.topic.num.partitions=3\ntransaction.state.log.num.partitions=3',
    );
    fs.writeFileSync(
      machine.here('/etc/odradek/server.properties'),
      secured(`broker-${at + 1}`).replace(/^log.dirs=.*/m, own),
    );
    fs.appendFileSync(
      place.path(`machines/${machine.name}/home/odradek/default.properties`),
      secured('admin'),
    );
  }
  return machines;
}

/** Writes records, commits offsets and commits transactions, and remembers what was acknowledged. */
class Load {
  readonly values: string[] = [];
  readonly offsets = new Map<string, bigint>();
  /** The successes of each lane since {@link progress} was called. */
  readonly #counts = [0, 0, 0, 0];
  readonly #lanes: Promise<void>[];
  #isEnding = false;

  constructor(client: ClusterClient) {
    const producer = new Producer(client, { acks: -1, isIdempotent: true });
    const transactions = new TransactionalProducer(client, {
      transactionalId: 'payments',
      timeoutMs: 10_000,
    });
    this.#lanes = this.#counts.map(async (_, lane) => {
      const target = { topic: 'orders', partition: PARTITIONS[lane % PARTITIONS.length]! };
      for (let count = 0; !this.#isEnding; count++) {
        const value = `${lane}/${count}`;
        const record = { ...target, key: null, value: Buffer.from(value) };
        if (lane === PARTITIONS.length) {
          if (failed(await transactions.begin())) continue;
          await transactions.send(record);
          if (failed(await transactions.commit())) continue;
          this.values.push(value);
        } else {
          const sent = await producer.send(record);
          if (failed(sent)) continue;
          this.values.push(value);
          // Each commit has a group of its own, so that later ones can't hide a loss.
          const refused = await commitOffsets(client, { groupId: value }, [
            { ...target, offset: sent.offset },
          ]);
          if (failed(refused) || refused.size > 0) continue;
          this.offsets.set(value, sent.offset);
        }
        this.#counts[lane]!++;
      }
    });
  }

  async progress(): Promise<void> {
    this.#counts.fill(0);
    await until(() => this.#counts.every(count => count >= 10), {
      timeoutMs: 90_000,
      what: () => `Progress of all lanes (${this.#counts})`,
    });
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    await Promise.all(this.#lanes);
  }
}

// The folder is removed after the test has stopped its nodes.
const place = await Workplace.make();

test(`the procedures of ${DOCUMENT}`, {
  skip: process.platform !== 'linux' && 'they are for Linux',
}, async context => {
  const machines = await securedMachines(place);
  const profile = place.path('secured/admin.properties');
  const admin = (...args: string[]) => run([...args, '--profile', profile]);
  const silent = { write: () => {} };
  const terminal = {
    stdin: process.stdin,
    stdout: silent,
    stderr: silent,
    environment: {},
    program: 'odradek',
    onInterrupt: () => {},
  };
  const session = new TerminalContext(terminal, { X: [], output: 'table', profile });
  let load: Load | undefined;
  context.after(async () => {
    void load?.end();
    session.close();
    await Promise.all(machines.map(machine => machine.stop('SIGKILL')));
  });
  const steps = readSteps(fs.readFileSync(DOCUMENT, 'utf8'));
  const follow = async (heading: string) => {
    assert.equal(steps[0]?.heading, heading);
    while (steps[0]?.heading === heading) await followOn(machines, steps.shift()!, DOCUMENT);
  };
  const isWhole = async () =>
    /3 of 3 serve.*Under-replicated +0/s.test((await admin('cluster', 'health')).stdout);
  const whole = () => until(isWhole, { timeoutMs: 60_000, what: () => 'Full replication' });

  for (const machine of machines) await machine.run('systemctl start odradek');
  await whole();
  const client = ok(await session.connect());
  ok(
    await createTopics(client, [
      {
        name: 'orders',
        partitionCount: PARTITIONS.length,
        replicationFactor: 3,
        configs: { 'min.insync.replicas': '2' },
      },
      { name: 'scratch', partitionCount: -1, replicationFactor: -1, assignments: [[1], [2]], configs: {} },
    ]),
  );
  load = new Load(client);
  await load.progress();
  await whole();
  await Promise.all(machines.slice(1).map(machine => machine.stop('SIGKILL')));
  for (const machine of machines.slice(1)) await machine.run('rm -rf /srv/disk1/odradek /var/lib/odradek');

  assert.equal(steps[0]!.block.text.match(/^[^#]/gm)?.length, 3);
  await follow('The majority is lost');
  await load.progress();
  await load.end();
  const { offsets, values } = load;
  const hasAllRecords = async () => {
    const { stdout } = await admin(
      'consume',
      'orders',
      '--exit-at-end',
      '-X',
      'isolation.level=read_committed',
    );
    const read = stdout.split('\n');
    const distinct = new Set(read);
    assert.deepEqual(
      values.filter(value => !distinct.has(value)),
      [],
    );
    assert.equal(distinct.size, read.length);
  };
  for (const [group, offset] of offsets) {
    assert.deepEqual(
      Array.from(ok(await fetchOffsets(client, group, 'all')).values(), each => each.offset),
      [offset],
    );
  }
  await hasAllRecords();

  await follow('Back to three machines');
  await whole();
  const hasFullStrength = async () =>
    (await admin('config', 'get', 'topic/orders', 'min.insync.replicas')).stdout.match(/replicas +2 /) !==
      null && (await admin('cluster', 'quorum')).stdout.match(/ (leader|voter) /g)?.length === 3;
  await until(hasFullStrength, { timeoutMs: 60_000, what: () => 'Three voters and min.insync.replicas=2' });

  await follow('All addresses have changed');
  await whole();
  await hasAllRecords();

  await follow("The administrator's password is lost");
  fs.writeFileSync(
    profile,
    fs.readFileSync(profile, 'utf8').replace(/password="[^"]*"/, `password="${NEW_PASSWORD}"`),
  );
  await whole();
  assert.deepEqual(steps, []);
});
