import { BackupStore } from '../../backup/format/backup_store.ts';
import { BrokerBackup } from '../../backup/write/broker_backup.ts';
import { DeleteTopics } from '../../messages/20_delete_topics.ts';
import { assert } from '../../model/assert.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { parseStoreUrl } from '../../model/store_location.ts';
import { backupMetrics } from '../../monitor/collect/backup_metrics.ts';
import { backupAnswerIn, backupRequest } from '../../peers/backup_call.ts';
import { PeerClient } from '../../peers/peer_client.ts';
import type { Feature } from './feature.ts';

/** The continuous backup. Its calls arrive with DeleteTopics. */
export const BACKUP: Feature<'backup', 'transactions'> = {
  apis: [],
  start(
    { incarnationId, loggers, node, ports },
    { cluster, directories, metadata, replicas, toBrokers, transactions },
  ) {
    const { backupUrl, roles } = node.current;
    if (backupUrl === '' || !roles.includes('broker')) return { services: { backup: undefined } };
    const location = parseStoreUrl(backupUrl);
    assert(!failed(location), 'backup.url was not checked');
    const { clock, random } = ports;
    assert(ports.stores !== undefined, 'the host has no object stores');
    const objects = ports.stores.open(location);
    // Copies take seconds, and would hold up other requests on a shared connection.
    const peers = new PeerClient(toBrokers);
    const backup = new BrokerBackup({
      incarnationId,
      clock,
      random,
      logger: loggers.of('broker'),
      node,
      store: new BackupStore(objects, clock),
      replicas,
      transactions,
      clusterId: () => directories.identity.clusterId ?? '',
      image: () => metadata.image,
      askBroker: async (id, call, timeoutMs) => {
        const endpoint = cluster.endpoint(id);
        if (endpoint === undefined) return new Failure(Errors.BROKER_NOT_AVAILABLE, 'it has no listener');
        return backupAnswerIn(await peers.send(endpoint, DeleteTopics, backupRequest(call), { timeoutMs }));
      },
    });
    const stop = () => {
      backup.stop();
      peers.close();
      objects.close();
    };
    directories.addHold(backup);
    return { services: { backup }, metrics: () => backupMetrics(backup), stop };
  },
};
