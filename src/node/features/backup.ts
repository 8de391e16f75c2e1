import { BackupStore } from '../../backup/format/backup_store.ts';
import { BrokerBackup } from '../../backup/write/broker_backup.ts';
import { SERVED_BACKUP_CALLS } from '../../handlers/backup/backup_calls.ts';
import { assert } from '../../model/assert.ts';
import { failed } from '../../model/failure.ts';
import { parseStoreUrl } from '../../model/store_location.ts';
import { backupMetrics } from '../../monitor/collect/backup_metrics.ts';
import { BACKUP_CALLS } from '../../peers/calls/backup_calls.ts';
import { NodeCalls } from '../../peers/calls/node_calls.ts';
import type { Feature } from './feature.ts';

/** The continuous backup. */
export const BACKUP: Feature<'backup', 'transactions'> = {
  apis: [],
  calls: SERVED_BACKUP_CALLS,
  start(
    { incarnationId, loggers, node, ports, shutdown },
    { channel, cluster, directories, metadata, replicas, toBrokers, transactions },
  ) {
    const { backupUrl, roles } = node.current;
    if (backupUrl === '' || !roles.includes('broker')) return { services: { backup: undefined } };
    const location = parseStoreUrl(backupUrl);
    assert(!failed(location), 'backup.url was not checked');
    const { clock, random } = ports;
    assert(ports.stores !== undefined, 'the host has no object stores');
    const objects = ports.stores.open(location);
    const calls = new NodeCalls(BACKUP_CALLS, { channel, cluster, toBrokers });
    const backup = new BrokerBackup({
      incarnationId,
      clock,
      random,
      logger: loggers.of('broker'),
      node,
      store: new BackupStore(objects, clock),
      replicas,
      transactions,
      cleanedOffsetOf: log => directories.cleanedOffsetOf(log),
      clusterId: () => directories.identity.clusterId ?? '',
      image: () => metadata.image,
      caughtUp: () => channel.caughtUp(),
      askBroker: calls.askBroker,
    });
    const stop = () => {
      backup.stop();
      calls.close();
      objects.close();
    };
    directories.addHold(backup);
    shutdown.at('hand over', () => backup.leave());
    return { services: { backup }, metrics: () => backupMetrics(backup), stop };
  },
};
