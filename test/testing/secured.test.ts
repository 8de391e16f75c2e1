import assert from 'node:assert/strict';
import { test } from 'node:test';
import kafkajs from 'kafkajs';
import { certificatePemOf, keyPemOf, makeIdentity } from '../../src/cli/secure/certificates.ts';
import { startCluster } from '../../src/testing/index.ts';

test('a cluster has TLS, ACLs and a console', async t => {
  const valid = { days: 1, nowMs: Date.now() };
  const authority = makeIdentity({ ...valid, name: 'ca', hosts: [] });
  const { certificate, key } = makeIdentity({ ...valid, name: 'node', hosts: ['127.0.0.1'] }, authority);
  const cluster = await startCluster({
    topics: ['open', 'closed'],
    users: { ann: 'a' },
    acls: [{ user: 'ann', allow: 'write', topic: 'open' }],
    tls: { key: keyPemOf(key), cert: certificatePemOf(certificate) },
    console: true,
  });
  const producer = new kafkajs.Kafka({
    brokers: cluster.bootstrap,
    logLevel: 0,
    ssl: { ca: certificatePemOf(authority.certificate) },
    sasl: { mechanism: 'plain', username: 'ann', password: 'a' },
  }).producer();
  t.after(() => producer.disconnect().then(() => cluster.stop()));
  await producer.connect();
  await producer.send({ topic: 'open', messages: [{ value: 'a' }] });
  await assert.rejects(producer.send({ topic: 'closed', messages: [{ value: 'a' }] }), /authoriz/i);
  assert.equal((await cluster.records('open')).length, 1);
  const url = `${cluster.consoleUrl}/api/v1/topics`;
  assert.equal((await fetch(url)).status, 401);
  assert.equal((await fetch(url, { headers: { authorization: `Basic ${btoa('ann:a')}` } })).status, 200);
});
