import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { createAcls } from '../../src/client/admin/acls.ts';
import { setPassword } from '../../src/client/admin/users.ts';
import { ClusterClient } from '../../src/client/cluster_client.ts';
import type { Backup } from '../../src/console/api/backup.ts';
import { parseHostPort } from '../../src/settings/address.ts';
import { aclOf } from '../support/acls.ts';
import { run } from '../support/command_line.ts';
import { MonitoredNode } from '../support/monitored_node.ts';

test("a user sees the backup's settings and topics only as far as the ACLs allow", async context => {
  const store = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-'));
  const node = await MonitoredNode.start(
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users=User:ANONYMOUS',
    `backup.url=${pathToFileURL(store)}`,
    'backup.topics=*,!logs.*',
  );
  const bootstrapServers = [parseHostPort(node.bootstrap)!];
  const client = new ClusterClient({ ports: node.ports, bootstrapServers, clientId: 'test' });
  context.after(async () => {
    client.close();
    await node.stop();
    fs.rmSync(store, { recursive: true });
  });
  await run(['topic', 'create', 'orders', 'logs.a', 'logs.b', '-B', node.bootstrap]);
  await setPassword(client, 'ann', 'of-ann');
  const setupWith = async (right: string) => {
    await createAcls(client, [aclOf(`ALLOW User:ann ${right} from *`)]);
    await node.monitor.parts!.channel.caughtUp();
    const answer = await node.get('/api/v1/backup', { authorization: `Basic ${btoa('ann:of-ann')}` });
    const { setup } = (await answer.json()) as Backup;
    return setup && [setup.includedCount, setup.leftOutCount, setup.leftOut];
  };
  assert.equal(await setupWith('DESCRIBE on Cluster:LITERAL:kafka-cluster'), null);
  assert.deepEqual(await setupWith('DESCRIBE_CONFIGS on Cluster:LITERAL:kafka-cluster'), [0, 0, []]);
  assert.deepEqual(await setupWith('DESCRIBE on Topic:LITERAL:logs.b'), [0, 1, ['logs.b']]);
  assert.deepEqual(await setupWith('DESCRIBE on Topic:LITERAL:*'), [1, 2, ['logs.a', 'logs.b']]);
});
