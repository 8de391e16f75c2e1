import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { pipeline } from 'node:stream';
import { after, before, test } from 'node:test';
import { readClientSecurity } from '../../src/cli/client_security.ts';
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
