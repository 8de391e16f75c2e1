import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import {
  asNodes,
  type PartitionTarget,
  partitionChange,
} from '../../src/controller/partitions/partition_change.ts';
import { PartitionRegistration } from '../../src/metadata/image/partition_registration.ts';
import { metadataVersionOf } from '../../src/metadata/metadata_version.ts';
import { asLeaderEpoch, asNodeId, asPartitionIndex, asUuid, type Uuid } from '../../src/model/ids.ts';

/*
 * Random changes of partitions, and the records of Kafka 4.3.1 for them (class PartitionChangeBuilder). Two things are
 * left out that Kafka does and this project does not: Kafka keeps replicas eligible that leave the assignment, and it
 * notes -1 as the last leader when it reassigns a partition without a leader. A third difference is checked: when a
 * replica is elected alone, and that is enough for min.insync.replicas, Kafka keeps other replicas eligible although
 * they lack what the leader commits.
 */

const FILE = new URL('../fixtures/controller/kafka_4_3_1_partition_changes.jsonl', import.meta.url);

type Before = [
  replicas: number[],
  isr: number[],
  elr: number[],
  lastKnownElr: number[],
  removing: number[],
  adding: number[],
  leader: number,
  recovery: 0 | 1,
];
type Situation = [
  up: number[],
  metadataVersion: number,
  minIsr: number,
  elrEnabled: boolean,
  election: number,
];
type Target = [
  isr: number[] | null,
  unclean: number[],
  replicas: number[] | null,
  removing: number[] | null,
  adding: number[] | null,
  recovery: number,
  movedReplica: number,
];
/** The version of the record, then the partition after the change, with the origin of each directory. */
type After = [
  version: number,
  replicas: number[],
  isr: number[],
  elr: number[],
  lastKnownElr: number[],
  removing: number[],
  adding: number[],
  leader: number,
  recovery: number,
  leaderEpoch: number,
  partitionEpoch: number,
  directories: number[],
];

const ELECTIONS = ['preferred', 'online', 'unclean'] as const;
const DIRECTORIES = { kept: 1000, byDefault: 2000, moved: 3000 };
const directory = (origin: number): Uuid => asUuid(`directory ${origin}`);

function targetOf([isr, , replicas, removing, adding, recovery, movedReplica]: Target): PartitionTarget {
  return {
    ...(isr && { isr: asNodes(isr) }),
    ...(replicas && { replicas: asNodes(replicas) }),
    ...(removing && { removingReplicas: asNodes(removing) }),
    ...(adding && { addingReplicas: asNodes(adding) }),
    ...(recovery >= 0 && { leaderRecoveryState: recovery as 0 | 1 }),
    ...(movedReplica >= 0 && {
      directory: { replica: asNodeId(movedReplica), directory: directory(DIRECTORIES.moved) },
    }),
  };
}

function change(
  before: Before,
  [up, version, minIsr, elrEnabled, election]: Situation,
  target: Target,
): After | null {
  const [replicas, isr, elr, lastKnownElr, removing, adding, leader, recovery] = before;
  const partition = new PartitionRegistration({
    replicas: asNodes(replicas),
    directories: replicas.map(() => directory(DIRECTORIES.kept)),
    isr: asNodes(isr),
    elr: asNodes(elr),
    lastKnownElr: asNodes(lastKnownElr),
    removingReplicas: asNodes(removing),
    addingReplicas: asNodes(adding),
    leader: asNodeId(leader),
    leaderRecoveryState: recovery,
    leaderEpoch: asLeaderEpoch(10),
    partitionEpoch: 20,
  });
  const record = partitionChange({
    topicId: asUuid('AAECAwQFBgcICQoLDA0ODw'),
    index: asPartitionIndex(0),
    partition,
    target: targetOf(target),
    election: ELECTIONS[election]!,
    canLead: replica => up.includes(replica),
    reportsLogEnd: () => false,
    defaultDirectory: () => directory(DIRECTORIES.byDefault),
    minIsr,
    elrEnabled,
    standingOf: id => (target[1].includes(id) ? 'suspect' : 'complete'),
    metadataVersion: metadataVersionOf(version)!,
  });
  if (record?.type !== 'PartitionChangeRecord') return null;
  const after = partition.merge(record.value);
  return [
    record.version,
    [...after.replicas],
    [...after.isr],
    [...after.elr],
    [...after.lastKnownElr],
    [...after.removingReplicas],
    [...after.addingReplicas],
    after.leader,
    after.leaderRecoveryState,
    after.leaderEpoch,
    after.partitionEpoch,
    after.directories.map(each => Number(each.split(' ')[1])),
  ];
}

test('changes of partitions give the same result as in Kafka 4.3.1', () => {
  const lines = readFileSync(FILE, 'utf8').trim().split('\n');
  assert.ok(lines.length > 300);
  for (const line of lines) {
    const [before, situation, target, after] = JSON.parse(line) as [Before, Situation, Target, After | null];
    const changed = change(before, situation, target);
    const [, , minIsr] = situation;
    const [, , isr, elr] = after ?? [0, [], [], []];
    if (elr.length > 0 && isr.length >= minIsr) assert.deepEqual(changed?.[3], [], line);
    else assert.deepEqual(changed, after, line);
  }
});
