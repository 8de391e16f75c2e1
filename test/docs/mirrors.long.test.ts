/* Runs the commands of the manual's pages about mirrors. A secured node of Odradek plays Kafka. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { CONTROLLERS_ABOVE, HTTP_BELOW } from '../../src/cluster/local_layout.ts';
import { freePort } from '../support/cluster_port.ts';
import { run } from '../support/command_line.ts';
import { Workplace } from '../support/node_process.ts';
import { until } from '../support/until.ts';
import { patternOf, readSteps } from './steps_of_document.ts';

const place = await Workplace.make();
const SMALL = 'offsets.topic.num.partitions=2';

/** Runs a line of the shell that calls odradek, perhaps after an echo. */
async function shell(line: string, environment: NodeJS.ProcessEnv = {}): Promise<string> {
  const [, input, words] = /^(?:echo '([^']*)' \| )?odradek (.*)$/.exec(line) ?? assert.fail(line);
  const { code, stderr, stdout } = await run([...words!.split(' '), '-X', 'default.api.timeout.ms=60000'], {
    input,
    environment,
  });
  assert.equal(code, 0, `${line}\n${stdout}${stderr}`);
  return stdout;
}

/** @param meanings the real addresses and files for those of the page */
function readerOf(page: string, meanings: Record<string, string>, environment: NodeJS.ProcessEnv = {}) {
  const here = (text: string) =>
    Object.entries(meanings).reduce((meant, [shown, real]) => meant.replaceAll(shown, real), text);
  const steps = readSteps(here(fs.readFileSync(page, 'utf8')));
  const follow = async (heading: string) => {
    assert.equal(steps[0]?.heading, heading);
    while (steps[0]?.heading === heading) {
      const { block, expected } = steps.shift()!;
      const [language, detail] = block.info.split(' ');
      let printed = '';
      const isAsPromised = async () => {
        printed = '';
        for (const line of block.text.split('\n')) printed += await shell(line, environment);
        return expected.every(({ text }) => patternOf(text, { isWhole: true }).test(printed));
      };
      const what = () => `Line ${block.line} of ${page} printed\n${printed}\nIts promise`;
      if (language === 'properties') fs.writeFileSync(detail!, block.text);
      else if (detail === 'again') await until(isAsPromised, { timeoutMs: 60_000, what });
      else assert.ok(await isAsPromised(), what());
    }
  };
  return { follow, steps };
}

async function plainCluster(name: string) {
  const port = await freePort([0, 1]);
  const address = `127.0.0.1:${port}`;
  const start = async () => {
    const node = place.serve([
      `log.dirs=${place.path(name)}`,
      `listeners=PLAINTEXT://${address},CONTROLLER://127.0.0.1:${port + 1}`,
      'http.listeners=',
      SMALL,
    ]);
    await node.ready();
    return node;
  };
  return { address, start, node: await start() };
}

test('Migrate from Kafka', async () => {
  const port = await freePort([-HTTP_BELOW, 0, CONTROLLERS_ABOVE, 2 * CONTROLLERS_ABOVE]);
  assert.equal(
    (await run(['secure', 'init', place.path('secured'), '--brokers', 'localhost', '--port', `${port}`]))
      .code,
    0,
  );
  const kafka = place.run(['serve', place.path('secured/broker-1.properties'), '--override', SMALL]);
  await kafka.ready();
  const { address, node } = await plainCluster('target');
  for (const line of [
    "echo 'mirror-secret' | odradek user add mirror",
    'odradek acl add --allow-principal mirror --operation read --operation DescribeConfigs --topic *',
    'odradek acl add --allow-principal mirror --operation describe --group *',
    'odradek topic create orders --partitions 3',
    'odradek topic create payments --partitions 1',
    "echo 'read in Kafka' | odradek produce orders",
    'odradek consume orders -g billing --exit-at-end',
    "echo 'not read yet' | odradek produce orders",
  ])
    await shell(line, { ODRADEK_PROFILE: place.path('secured/admin.properties') });
  const authority = place.path('kafka-ca.pem');
  fs.copyFileSync(place.path('secured/ca.pem'), authority);
  const meanings = {
    'kafka1:9092': `localhost:${port}`,
    'kafka.properties': place.path('kafka.properties'),
    'kafka-ca.pem': authority,
  };
  const { follow, steps } = readerOf('docs/operations/migrate-from-kafka.md', meanings, {
    ODRADEK_BOOTSTRAP_SERVERS: address,
  });
  await follow('Check');
  await follow('Copy');
  // The brokers have their own copy.
  fs.rmSync(authority);
  await follow('Switch');
  await follow('Clean up');
  assert.deepEqual(steps, []);
  const read = await shell(`odradek consume orders -g billing --exit-at-end -B ${address}`);
  assert.deepEqual(read.trim().split('\n').sort(), ['after the switch', 'not read yet']);
  await Promise.all([kafka.kill(), node.kill()]);
});

test('A standby cluster', async () => {
  const [east, west] = [await plainCluster('east'), await plainCluster('west')];
  const { follow, steps } = readerOf('docs/operations/standby-cluster.md', {
    'east1:9092': east.address,
    'west1:9092': west.address,
  });
  const inEast = (line: string) => shell(`${line} -B ${east.address}`);
  await inEast('odradek topic create orders --partitions 3');
  await inEast("echo 'copied' | odradek produce orders");
  await follow('Set it up');
  await east.node.kill();
  await follow('The primary is lost');
  await east.start();
  await inEast("echo 'missed' | odradek produce orders");
  await follow('The old primary returns');
  await follow('A planned switch');
  assert.deepEqual(steps, []);
  const read = async (topic: string) =>
    (await inEast(`odradek consume ${topic} --exit-at-end`)).trim().split('\n').sort();
  assert.deepEqual(await read('orders'), ['copied', 'written in the west']);
  assert.deepEqual(await read('orders-east'), ['copied', 'missed']);
});
