import type { DescribedGroup, DescribedMember, Subtopology } from '../../client/admin/describe_group.ts';
import { counted } from '../../model/counted.ts';
import type { GroupWithLag } from '../cluster/group_with_lag.ts';
import { type Block, type Column, facts, table, titled } from './blocks.ts';
import { formatPartitions } from './partition_list.ts';
import { formatCount } from './units.ts';

/** The blocks of `group describe`. Those of classic groups stay as they are, for scripts. */
export function groupBlocks(group: GroupWithLag): Block[] {
  const { epoch, members, topology, type } = group;
  const blocks = [summary(group)];
  if (epoch !== undefined) {
    const columns = type === 'streams' ? STREAMS_MEMBERS : MEMBERS;
    blocks.push(titled('Members', table(columns, members, { empty: 'The group has no members.' })));
  }
  if (topology !== undefined) {
    const empty = 'The group has no topology yet.';
    blocks.push(titled('Topology', table(SUBTOPOLOGIES, topology.subtopologies, { empty })));
  }
  const empty = 'The group has no committed offsets and reads no partitions.';
  blocks.push(titled('Partitions', table(type === 'share' ? SHARED : READ, group.partitions, { empty })));
  return blocks;
}

function summary({
  assignor,
  coordinator,
  groupId,
  isLagUnknown,
  lag,
  members,
  state,
  type,
  ...group
}: GroupWithLag): Block {
  const missingTopics = 'missingTopics' in group ? group.missingTopics : [];
  const missed = group.partitions.reduce((sum, { miss }) => sum + (miss?.records ?? 0n), 0n);
  return facts([
    ['Group', groupId],
    ['State', state],
    ['Type', type],
    ['Assignor', assignor],
    ['Coordinator', coordinator],
    ['Members', members.length],
    ...(group.epoch === undefined ? [] : [['Epoch', epochs(group)] as const]),
    ...(missingTopics.length === 0 ? [] : [['Missing topics', missingTopics] as const]),
    ['Lag', isLagUnknown ? `unknown${lag > 0n ? `, at least ${formatCount(lag)}` : ''}` : formatCount(lag)],
    ...(missed === 0n ? [] : [['Misses', `up to ${counted(missed, 'record')}`] as const]),
    ...(group.isUnread ? [['Read by', 'nobody: the group has no members'] as const] : []),
  ]);
}

function epochs({ assignmentEpoch, epoch }: Pick<DescribedGroup, 'assignmentEpoch' | 'epoch'>): string {
  return assignmentEpoch === epoch ? `${epoch}` : `${epoch}, assigned for ${assignmentEpoch}`;
}

const CLIENT: readonly Column<DescribedMember>[] = [
  { header: 'CLIENT', value: row => row.clientId },
  { header: 'HOST', value: row => row.clientHost },
  { header: 'INSTANCE', isOptional: true, value: row => row.groupInstanceId },
  { header: 'EPOCH', value: row => row.epoch, isRight: true },
];
const MEMBER: Column<DescribedMember> = { header: 'MEMBER', value: row => row.memberId, isWide: true };

const MEMBERS: readonly Column<DescribedMember>[] = [
  ...CLIENT,
  { header: 'PARTITIONS', value: row => formatPartitions(row.partitions) },
  { header: 'WAITS FOR', isOptional: true, value: row => formatPartitions(row.waitsFor ?? []) },
  {
    header: 'GIVES UP',
    isOptional: true,
    value: ({ givesUp = [] }, paint) =>
      givesUp.length === 0 ? null : paint.warning(formatPartitions(givesUp)),
  },
  { header: 'PROTOCOL', isWide: true, isOptional: true, value: row => row.protocol },
  MEMBER,
];

const STREAMS_MEMBERS: readonly Column<DescribedMember>[] = [
  ...CLIENT,
  { header: 'ACTIVE TASKS', value: row => row.tasks?.active },
  { header: 'STANDBY TASKS', isOptional: true, value: row => row.tasks?.standby },
  { header: 'WARM-UP TASKS', isOptional: true, value: row => row.tasks?.warmup },
  { header: 'WAITS FOR', isOptional: true, value: row => row.tasks?.waitsFor },
  { header: 'GIVES UP', isOptional: true, value: row => row.tasks?.givesUp },
  { header: 'PROCESS', isWide: true, value: row => row.tasks?.processId },
  MEMBER,
];

const SUBTOPOLOGIES: readonly Column<Subtopology>[] = [
  { header: 'SUBTOPOLOGY', value: row => row.id },
  { header: 'READS', value: row => [...row.sourceTopics, ...row.repartitionTopics] },
  { header: 'KEEPS STATE IN', value: row => row.changelogTopics },
];

type Partition = GroupWithLag['partitions'][number];

const TARGET: readonly Column<Partition>[] = [
  { header: 'TOPIC', value: row => row.topic },
  { header: 'PARTITION', value: row => row.partition, isRight: true },
];
const PROGRESS: readonly Column<Partition>[] = [
  { header: 'END', value: row => row.endOffset, isRight: true },
  {
    header: 'LAG',
    value: ({ lag }, paint) => (lag === null ? null : lag > 0n ? paint.warning(formatCount(lag)) : '0'),
    isRight: true,
  },
  {
    header: 'MISSES',
    isOptional: true,
    value: ({ miss }, paint) =>
      miss === undefined
        ? null
        : paint.bad(
            `${formatCount(miss.records)} ${miss.reason === 'overtaken' ? 'deleted' : 'beyond the end'}`,
          ),
  },
];

/** Only brokers of Odradek tell how often records were delivered. */
const deliveriesOf = (row: Partition) => ('acquired' in row ? row : undefined);

const offsetOf = (row: Partition) => ('startOffset' in row ? row.startOffset : row.committedOffset);

const READ: readonly Column<Partition>[] = [
  ...TARGET,
  { header: 'COMMITTED', value: offsetOf, isRight: true },
  ...PROGRESS,
  { header: 'CLIENT', value: row => row.clientId },
  { header: 'HOST', value: row => row.clientHost },
  { header: 'MEMBER', value: row => row.memberId, isWide: true },
];

const SHARED: readonly Column<Partition>[] = [
  ...TARGET,
  { header: 'START', value: offsetOf, isRight: true },
  ...PROGRESS,
  { header: 'IN FLIGHT', isOptional: true, isRight: true, value: row => deliveriesOf(row)?.acquired },
  { header: 'RETRIES', isOptional: true, isRight: true, value: row => deliveriesOf(row)?.returned },
  {
    header: 'MOST DELIVERIES',
    isOptional: true,
    isRight: true,
    value: row => deliveriesOf(row)?.mostDeliveries,
  },
  {
    header: 'ARCHIVED',
    isOptional: true,
    isRight: true,
    value: (row, paint) => {
      const exhausted = deliveriesOf(row)?.exhausted;
      return exhausted === undefined || exhausted === 0 ? exhausted : paint.bad(formatCount(exhausted));
    },
  },
];
