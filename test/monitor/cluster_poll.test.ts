import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ListGroups } from '../../src/messages/16_list_groups.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure } from '../../src/model/failure.ts';
import { MAX_WATCHED_GROUPS } from '../../src/model/limits.ts';
import { ClusterOffsets } from '../../src/monitor/cluster_offsets.ts';
import { ClusterPoll } from '../../src/monitor/cluster_poll.ts';
import type { PeerSender } from '../../src/peers/peer_sender.ts';
import { ClusterWorld } from '../support/cluster_world.ts';

test('groups with members are watched before empty ones, and the rest is counted', async () => {
  const world = new ClusterWorld({ combined: 1 });
  await world.start();
  const group = (groupId: string, groupState: string) => ({ groupId, groupState, groupType: 'classic' });
  const groups = [
    ...Array.from({ length: MAX_WATCHED_GROUPS + 4 }, (_, at) => group(`old-${at}`, 'Empty')),
    group('live', 'Stable'),
  ];
  const send: PeerSender['send'] = async (endpoint, api) =>
    (api as unknown) === ListGroups
      ? ({ groups } as never)
      : api.name === 'OffsetFetch' || api.name === 'DescribeGroups'
        ? ({ groups: [] } as never)
        : new Failure(Errors.UNSUPPORTED_VERSION, `${api.name} at ${endpoint.host}`);
  const offsets = new ClusterOffsets();
  const { image } = world.machine(1).services!.metadata;
  await new ClusterPoll({
    peers: { send } as PeerSender,
    image: () => image,
    listenerName: () => 'PLAINTEXT',
    offsets,
  }).run();
  assert.ok(offsets.groups.has('live'));
  assert.deepEqual([offsets.groups.size, offsets.unwatchedGroups], [MAX_WATCHED_GROUPS, 5]);
});
