import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { pipeline } from 'node:stream';
import { after, before, test } from 'node:test';
import { readClientSecurity } from '../../src/cli/connection/client_security.ts';
import { failed } from '../../src/model/failure.ts';
import { run } from '../support/command_line.ts';
import { RealBroker } from '../support/real_broker.ts';

let broker: RealBroker;

before(async () => {
  broker = await RealBroker.start([]);
});
after(() => broker.stop());

test("the image's tools wait for a broker until their timeout", async context => {
  let refusals = Infinity;
  const proxy = net.createServer(socket => {
    if (refusals-- > 0) socket.destroy();
    else pipeline(socket, net.connect(Number(broker.address.split(':')[1]), '127.0.0.1'), socket, () => {});
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  context.after(() => proxy.close());
  const line = ['kafka-topics', '--list', '-B', `127.0.0.1:${(proxy.address() as net.AddressInfo).port}`];
  const environment = { ODRADEK_WAIT_FOR_BROKER: '1' };
  assert.doesNotMatch((await run(line)).stderr, /Waiting/);
  assert.equal((await run([...line, '-X', 'default.api.timeout.ms=400'], { environment })).code, 1);
  refusals = 2;
  const { code, stderr } = await run(line, { environment });
  assert.match(stderr, /Waiting up to 60 s/);
  assert.equal(code, 0);
});

test('commands without credentials take them from KafkaClient in the JAAS file', () => {
  const file = path.join(broker.folder, 'jaas.conf');
  const entry = (user: string) =>
    `org.apache.kafka.common.security.plain.PlainLoginModule required username="${user}" password="p";`;
  const login = (more = {}) => {
    const texts = { 'security.protocol': 'SASL_PLAINTEXT', 'sasl.mechanism': 'PLAIN', ...more };
    const environment = { KAFKA_OPTS: `-Djava.security.auth.login.config=${file}` };
    const security = readClientSecurity(new Map(Object.entries(texts)), assert.fail, environment);
    return failed(security) ? security.message : JSON.stringify(security.sasl);
  };
  assert.match(login(), /Cannot read the JAAS file/);
  fs.writeFileSync(file, `KafkaServer { ${entry('node')} };`);
  assert.match(login(), /KafkaClient in .* is missing/);
  fs.appendFileSync(file, `KafkaClient { ${entry('ann')} };`);
  assert.match(login(), /"username":"ann"/);
  assert.match(login({ 'sasl.jaas.config': entry('bob') }), /"username":"bob"/);
});

/** Runs a line of one of Kafka's tools. The conformance suite compares more lines with the real tools. */
const tool = (line: string, input = '') =>
  run([...`kafka-${line}`.split(' '), '--bootstrap-server', broker.address], { input });

async function printed(line: string, input?: string): Promise<string> {
  const { code, stderr, stdout } = await tool(line, input);
  assert.equal(code, 0, stderr);
  return stdout;
}

test('the console consumer begins at the end, and waits for records', async () => {
  await printed('console-producer --topic waits', 'early\n');
  assert.equal(await printed('console-consumer --topic waits --timeout-ms 200'), '');
  const waiting = printed(
    'console-consumer --topic waits --partition 0 --offset 1 --max-messages 1 --timeout-ms 60000',
  );
  await printed('console-producer --topic waits --property null.marker=-', '-\n');
  assert.equal(await waiting, 'null\n');
});

test('a pattern deletes neither the offsets of groups nor, if it is a name, other topics', async () => {
  for (const topic of ['a.b', 'a-b']) await printed(`console-producer --topic ${topic}`, 'x\n');
  await printed('consumer-groups --reset-offsets --group g --topic a-b --to-latest --execute');
  await printed('topics --delete --topic a.b');
  assert.equal(await printed('topics --list --topic a.*'), 'a-b\n');
  await printed('topics --delete --topic .*');
  assert.equal(await printed('topics --list'), '__consumer_offsets\n');
  await printed('consumer-groups --delete --all-groups');
  assert.equal(await printed('consumer-groups --list'), '');
});

test('what the tools cannot do is refused', async () => {
  const file = path.join(broker.folder, 'offsets.json');
  fs.writeFileSync(file, '{"partitions":[{"topic":"t","partition":0}]}');
  const lines: readonly [string, RegExp][] = [
    ['topics --list --zookeeper h:1', /does not support --zookeeper/],
    ['topics --list --delete', /exactly one of/],
    ['topics --alter --topic t --replication-factor 3', /cannot be combined/],
    ['console-consumer --topic t --formatter my.Formatter', /needs Java/],
    ['console-consumer --topic t --value-deserializer my.LongDeserializer', /needs Java/],
    ['console-producer --topic t --property null.marker=,', /must differ/],
    ['consumer-groups --delete --group g --topic t', /--delete-offsets/],
    ['consumer-groups --reset-offsets --group g --to-earliest', /--topic, --all-topics/],
    ['consumer-groups --reset-offsets --group g --all-topics --by-duration 1h', /PT1H30M/],
    ['acls --remove --topic t', /add --force/],
    ['configs --describe --topic t --add-config retention.ms=1', /need --alter/],
    ['configs --alter --topic t --add-config a=1 --add-config b=2', /given twice/],
    ['configs --alter --user * --add-config producer_byte_rate=1', /--entity-default/],
    ['leader-election --election-type unclean --topic t', /needs --partition/],
    ['console-consumer --topic t --topic u', /given twice/],
    [`delete-records --offset-json-file ${file}`, /no "offset" for t-0/],
  ];
  for (const [line, reason] of lines) {
    const { code, stderr } = await tool(line);
    assert.match(stderr, reason, line);
    assert.equal(code, 2, line);
  }
});

test("kafka-configs shows one user's quotas and credentials", async () => {
  for (const user of ['ann', 'bob'])
    await printed(`configs --alter --user ${user} --add-config producer_byte_rate=9000`);
  await printed('configs --alter --user ann --add-config SCRAM-SHA-256=[password=a-long-secret]');
  const text = await printed('configs --describe --user ann');
  assert.match(text, /user ann are producer_byte_rate=9000\s+SCRAM .*'ann' are SCRAM-SHA-256=iterations=\d+/);
  assert.doesNotMatch(text, /bob/);
});

test('a file of offsets gives the same result however it was saved', async () => {
  await printed('console-producer --topic saved', 'x\ny\n');
  const file = path.join(broker.folder, 'offsets.csv');
  const rows = ['saved,0,1', '"saved","0","1"', 'saved;0;1', 'saved\t0\t1', 'saved, 0, 1'];
  const line = `consumer-groups --reset-offsets --group a;b --from-file ${file} --dry-run --export`;
  for (const row of [...rows, ';;\r\nsaved;0;1', 'a;b,saved,0,1', '"a;b";"saved";0;1\r\nother;saved;0;2']) {
    fs.writeFileSync(file, `${row}\r\n`);
    assert.equal(await printed(line), 'saved,0,1\n', row);
  }
  // An offset with a separator of thousands must not pass for a row of another group.
  const thousands = ['saved,1,"1,234"', 'saved,1,1,234', 'saved\t1\t1,234,567,890', 'saved;1;1,234'];
  for (const row of [...thousands, 'saved;1;1.234', ';saved;1;5']) {
    fs.writeFileSync(file, `saved,0,1\n${row}\n`);
    assert.match((await tool(line)).stderr, /Line 2 .* is not TOPIC,PARTITION,OFFSET/, row);
  }
  fs.writeFileSync(file, 'a;b,saved,0,1\na;b,saved,1,1,234\n');
  assert.match((await tool(line)).stderr, /Line 2 .* is not/);
});

test('the tools for groups keep to their kind of group', async () => {
  await printed('console-producer --topic kinds', 'x\n');
  for (const kind of ['share', 'consumer'])
    await printed(`${kind}-groups --reset-offsets --group of-${kind} --topic kinds --to-earliest --execute`);
  const { code, stderr } = await tool('share-groups --delete --group of-consumer');
  assert.match(stderr, /is a classic group: use kafka-consumer-groups/);
  assert.equal(code, 1);
  assert.equal(await printed('share-groups --list'), 'of-share\n');
  assert.equal(await printed('consumer-groups --list'), 'of-consumer\n');
});

test('kafka-reassign-partitions --verify compares the plan with the replicas', async () => {
  await printed('topics --create --topic planned');
  const file = path.join(broker.folder, 'plan.json');
  const verify = (more: object) => {
    fs.writeFileSync(file, JSON.stringify({ partitions: [{ topic: 'planned', partition: 0, ...more }] }));
    return tool(`reassign-partitions --verify --reassignment-json-file ${file}`);
  };
  assert.equal((await verify({ replicas: [1], log_dirs: ['any'] })).code, 0);
  const { code, stderr } = await verify({ replicas: [7] });
  assert.match(stderr, /planned-0 \(1 instead of 7\)/);
  assert.equal(code, 1);
  assert.match((await verify({ replicas: [1], log_dirs: ['/data'] })).stderr, /remove "log_dirs"/);
});
