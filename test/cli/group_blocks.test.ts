import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GroupWithLag } from '../../src/cli/cluster/group_with_lag.ts';
import type { Block } from '../../src/cli/output/blocks.ts';
import { groupBlocks } from '../../src/cli/output/group_blocks.ts';
import { painterFor } from '../../src/cli/output/painter.ts';
import { formatPartitions } from '../../src/cli/output/partition_list.ts';
import { asNodeId, asOffset, asPartitionIndex } from '../../src/model/ids.ts';

const partition = (index: number, topic = 'orders') => ({ topic, partition: asPartitionIndex(index) });
const client = (name: string) => ({
  memberId: `${name}-id`,
  groupInstanceId: null,
  clientId: name,
  clientHost: '/10.0.0.1',
});
const nobody = { memberId: null, clientId: null, clientHost: null };

function shown(group: GroupWithLag): string {
  const style = { program: 'odradek', isWide: false, paint: painterFor({ write: () => undefined }, {}) };
  return groupBlocks(group)
    .map((block: Block) => block.render(style))
    .join('\n\n');
}

test('a consumer group shows what each member reads, waits for and gives up', () => {
  const text = shown({
    groupId: 'shop',
    type: 'consumer',
    state: 'Reconciling',
    assignor: 'uniform',
    coordinator: asNodeId(1),
    epoch: 7,
    assignmentEpoch: 7,
    members: [
      {
        ...client('old'),
        epoch: 6,
        partitions: [0, 1, 2].map(index => partition(index)),
        givesUp: [partition(2)],
      },
      { ...client('new'), epoch: 7, partitions: [], waitsFor: [partition(2)] },
    ],
    lag: 1_200n,
    isUnread: false,
    partitions: [
      {
        ...partition(2),
        committedOffset: asOffset(10n),
        endOffset: asOffset(1_210n),
        lag: 1_200n,
        ...client('old'),
      },
    ],
  });
  assert.equal(
    text,
    `
Group         shop
State         Reconciling
Type          consumer
Assignor      uniform
Coordinator   1
Members       2
Epoch         7
Lag           1,200

Members
CLIENT   HOST        EPOCH   PARTITIONS   WAITS FOR   GIVES UP
old      /10.0.0.1       6   orders:0-2   -           orders:2
new      /10.0.0.1       7   -            orders:2    -

Partitions
TOPIC    PARTITION   COMMITTED    END     LAG   CLIENT   HOST
orders           2          10   1210   1,200   old      /10.0.0.1`.trimStart(),
  );
});

test('a share group shows its start offsets, and members that read the same partition', () => {
  const deliveries = { acquired: 3, returned: 1, mostDeliveries: 4, exhausted: 2 };
  const text = shown({
    groupId: 'queue',
    type: 'share',
    state: 'Stable',
    assignor: 'simple',
    coordinator: asNodeId(1),
    epoch: 3,
    assignmentEpoch: 2,
    members: ['one', 'two'].map(name => ({ ...client(name), epoch: 3, partitions: [partition(0)] })),
    lag: 5n,
    isUnread: false,
    partitions: [
      {
        ...partition(0),
        startOffset: asOffset(95n),
        endOffset: asOffset(100n),
        lag: 5n,
        ...nobody,
        ...deliveries,
      },
    ],
  });
  assert.equal(
    text,
    `
Group         queue
State         Stable
Type          share
Assignor      simple
Coordinator   1
Members       2
Epoch         3, assigned for 2
Lag           5

Members
CLIENT   HOST        EPOCH   PARTITIONS
one      /10.0.0.1       3   orders:0
two      /10.0.0.1       3   orders:0

Partitions
TOPIC    PARTITION   START   END   LAG   IN FLIGHT   RETRIES   MOST DELIVERIES   ARCHIVED
orders           0      95   100     5           3         1                 4          2`.trimStart(),
  );
});

test('a streams group shows its tasks and its topology', () => {
  const text = shown({
    groupId: 'counts',
    type: 'streams',
    state: 'NotReady',
    assignor: 'sticky',
    coordinator: asNodeId(1),
    epoch: 2,
    assignmentEpoch: 2,
    members: [
      {
        ...client('app'),
        epoch: 2,
        partitions: [partition(0, 'words')],
        tasks: {
          processId: 'p',
          active: ['0_0'],
          standby: ['1_0'],
          warmup: [],
          waitsFor: ['1_1'],
          givesUp: [],
        },
      },
    ],
    topology: {
      epoch: 0,
      subtopologies: [
        { id: '0', sourceTopics: ['words'], repartitionTopics: [], changelogTopics: [] },
        { id: '1', sourceTopics: [], repartitionTopics: ['by-word'], changelogTopics: ['store-changelog'] },
      ],
    },
    missingTopics: ['by-word', 'words'],
    lag: 0n,
    isUnread: false,
    partitions: [],
  });
  assert.equal(
    text,
    `
Group            counts
State            NotReady
Type             streams
Assignor         sticky
Coordinator      1
Members          1
Epoch            2
Missing topics   by-word,words
Lag              0

Members
CLIENT   HOST        EPOCH   ACTIVE TASKS   STANDBY TASKS   WAITS FOR
app      /10.0.0.1       2   0_0            1_0             1_1

Topology
SUBTOPOLOGY   READS     KEEPS STATE IN
0             words     -
1             by-word   store-changelog

Partitions
The group has no committed offsets and reads no partitions.`.trimStart(),
  );
});

test('partitions are written as the option -t takes them', () => {
  const partitions = [partition(4), partition(0), partition(1, 'paid'), partition(3), partition(2)];
  assert.equal(formatPartitions(partitions), 'orders:0,2-4 paid:1');
});

test('a group with records to read and no members says so', () => {
  const text = shown({
    groupId: 'gone',
    type: 'classic',
    state: 'Empty',
    assignor: '',
    coordinator: asNodeId(1),
    members: [],
    lag: 5n,
    isUnread: true,
    partitions: [],
  });
  assert.match(text, /^Lag +5\nRead by +nobody: the group has no members$/m);
});
