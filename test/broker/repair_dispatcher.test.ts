import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repairDispatcher } from '../../src/broker/requests/repair_dispatcher.ts';
import { NoResponse, serve } from '../../src/handlers/api_handler.ts';
import type { ClientInfo } from '../../src/handlers/request_context.ts';
import { FetchSnapshot } from '../../src/messages/59_fetch_snapshot.ts';
import { encodeRequest } from '../../src/protocol/framing.ts';
import { OfferedCopy } from '../../src/raft/repair/offered_copy.ts';
import type { BrokerSettings } from '../../src/settings/broker_settings.ts';

async function isAnswered({ principal = 'User:node', clusterId = 'ours', replicaId = -2 }) {
  const dispatcher = repairDispatcher(
    new OfferedCopy({ snapshot: undefined, batches: [] }, 'ours'),
    [serve(FetchSnapshot, '0', () => new NoResponse(), { rights: [] })],
    { authorizerClassName: 'standard', superUsers: ['User:node'] } as unknown as BrokerSettings,
  );
  const partition = {
    partition: 0,
    currentLeaderEpoch: 1,
    snapshotId: { endOffset: 5n, epoch: 1 },
    position: 0n,
  };
  const topics = [{ name: '__cluster_metadata', partitions: [partition] }];
  const { chunks } = encodeRequest(
    FetchSnapshot,
    0,
    { correlationId: 1, clientId: 'peer' },
    { clusterId, replicaId, topics },
  );
  const request = dispatcher.accept(Buffer.concat(chunks).subarray(4), { principal } as ClientInfo);
  return typeof request !== 'string' && 'frame' in (await request.run());
}

test('a controller with damaged metadata answers only the repairs of super users in its cluster', async () => {
  assert.equal(await isAnswered({}), true);
  for (const other of [{ principal: 'User:app' }, { clusterId: 'theirs' }, { replicaId: 2 }])
    assert.equal(await isAnswered(other), false, JSON.stringify(other));
});
