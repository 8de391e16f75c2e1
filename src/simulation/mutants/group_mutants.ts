import type { Mutant } from './mutant.ts';

/** Deliberate bugs of consumer groups. */
const CONSUMER_MUTANTS = [
  {
    name: 'taken-unasked',
    bug: 'partitions go to another member before their owner has given them up',
    file: 'group/consumer/reconcile.ts',
    find: 'if (given.size > 0 && (owned === undefined || overlaps(owned, given))) {',
    replace: 'if (given.size < 0) {',
  },
  {
    name: 'owners-ignored',
    bug: 'a member gets partitions that another one still owns',
    file: 'group/consumer/consumer_members.ts',
    find: 'return owner === undefined || owner === facts.id || owner === replacedId;',
    replace: "return owner !== '' || replacedId === '';",
  },
  {
    name: 'revoking-counts-as-free',
    bug: 'the coordinator forgets the owner of a partition when it takes it away',
    file: 'group/consumer/consumer_group.ts',
    find: 'for (const held of [current.assigned, current.revoking]) this.#own(memberId, held);',
    replace: 'for (const held of [current.assigned]) this.#own(memberId, held);',
  },
  {
    name: 'silent-members-stay',
    bug: 'members that died keep their partitions',
    file: 'group/consumer/consumer_members.ts',
    find: 'this.#silent.add(group.id, facts.id);\n      return NO_RECORDS;',
    replace: 'return NO_RECORDS;',
  },
  {
    name: 'sessions-not-restarted',
    bug: 'members that died with their coordinator keep their partitions',
    file: 'group/consumer/consumer_members.ts',
    find: 'else this.heardFrom(group, facts, { records: [], before: NEW_MEMBER, current });',
    replace: '',
  },
  {
    name: 'closings-unnoticed',
    bug: 'a member that has closed its connections stays until its session ends',
    file: 'group/member_connections.ts',
    find: 'if (!attendance.isExcused) this.#awaitReturn(attendance);',
    replace: '',
  },
  {
    name: 'static-members-hurried',
    bug: 'a static member that has closed its connections loses its partitions',
    file: 'group/member_connections.ts',
    find: 'this.#instanceIdOf(member) === null',
    replace: 'this.#instanceIdOf(member) !== undefined',
  },
  {
    name: 'removed-consumer-commits',
    bug: 'a consumer group accepts offsets from a member that it has removed',
    file: 'group/epoch_checks.ts',
    find: 'if (member === undefined) return refuse(',
    replace: 'if (member === undefined) return void refuse(',
  },
  {
    name: 'removed-classic-member-commits',
    bug: 'a classic group accepts offsets from a member that it has removed',
    file: 'group/classic/classic_offsets.ts',
    find: 'return refuse(group.id, problem,',
    replace: 'return void refuse(group.id, problem,',
  },
  {
    name: 'left-unnoticed',
    bug: 'the partitions of a member that left are not assigned again',
    file: 'group/consumer/consumer_members.ts',
    find: 'const epoch = group.epoch + 1;\n    const hash = this.#hashTopics(group, { removed });',
    replace: 'const { epoch } = group;\n    const hash = this.#hashTopics(group, { removed });',
  },
  {
    name: 'extras-for-nobody',
    bug: 'partitions that can not be shared equally are left out',
    file: 'group/assignors/spread.ts',
    find: 'if (extras > 0 && kept[at]! <= least) {',
    replace: 'if (extras > 1 && kept[at]! <= least) {',
  },
  {
    name: 'first-keeps-all',
    bug: 'members keep all partitions, and new ones get none',
    file: 'group/assignors/spread.ts',
    find: 'keep(receiver, missing, least + (extras > 0 ? 1 : 0))',
    replace: 'keep(receiver, missing, total)',
  },
];

/** Deliberate bugs of share groups. */
const SHARE_MUTANTS = [
  {
    name: 'locks-never-end',
    bug: 'records that a member forgets never come again',
    file: 'share/partitions/share_table.ts',
    find: 'if (run.lockEndsMs > nowMs) {',
    replace: 'if (run.lockEndsMs > 0) {',
  },
  {
    name: 'acquired-records-delivered',
    bug: 'records come to several members at once',
    file: 'share/partitions/share_table.ts',
    find: 'if (run.state !== DeliveryState.AVAILABLE || run.deliveryCount >= maxDeliveries) continue;',
    replace: 'if (run.deliveryCount >= maxDeliveries) continue;',
  },
];

/** Deliberate bugs of streams groups. */
const STREAMS_MUTANTS = [
  {
    name: 'tasks-taken-early',
    bug: 'a member begins a task that another one still has',
    file: 'group/streams/streams_members.ts',
    find: "if (role === 'active' ? active.some(isOther) : active.some(isNeighbour)) return false;",
    replace: "if (role === 'active' && active.some(isNeighbour)) return false;",
  },
  {
    name: 'directory-shared',
    bug: 'two members of a process have the state of the same task',
    file: 'group/streams/streams_members.ts',
    find: 'return !standby.some(isNeighbour);',
    replace: 'return standby.length >= 0;',
  },
  {
    name: 'tasks-of-the-dead',
    bug: 'the tasks of members that are gone are not assigned again',
    file: 'group/streams/streams_members.ts',
    find: 'const epoch = group.epoch.epoch + 1;',
    replace: 'const { epoch } = group.epoch;',
  },
];

export const GROUP_MUTANTS: readonly Mutant[] = [
  ...CONSUMER_MUTANTS.map((mutant): Mutant => ({ ...mutant, profile: { scenarios: ['groups'] } })),
  ...SHARE_MUTANTS.map((mutant): Mutant => ({ ...mutant, profile: { scenarios: ['shares'] } })),
  ...STREAMS_MUTANTS.map((mutant): Mutant => ({ ...mutant, profile: { scenarios: ['streams'] } })),
];
