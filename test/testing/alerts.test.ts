import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { test } from 'node:test';
import { startCluster } from '../../src/testing/index.ts';
import { until } from '../support/until.ts';

test('a test cluster with the alert settings of a real one starts, and notifies nobody', async context => {
  let connections = 0;
  const receiver = net.createServer(socket => {
    connections++;
    socket.destroy();
  });
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  context.after(() => receiver.close());
  const cluster = await startCluster({
    settings: {
      'alerts.webhook.urls': `http://127.0.0.1:${(receiver.address() as net.AddressInfo).port}/`,
      'alerts.rules.file': '/etc/odradek/rules.yaml',
      'alerts.interval.ms': 100,
      'alerts.group.wait.ms': 0,
      'alert.out.of.space.threshold': 1e18,
    },
  });
  context.after(() => cluster.stop());
  const isRefused = () =>
    cluster.log().some(({ fields }) => /sends no alerts/.test(Object.values(fields).join()));
  await until(() => connections > 0 || isRefused());
  assert.equal(connections, 0);
  assert.deepEqual(cluster.requests(), []);
});
