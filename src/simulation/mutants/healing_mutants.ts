import { sickWith } from './hunting_grounds.ts';
import type { Mutant } from './mutant.ts';

/** Bugs with which a sick cluster stays sick, or says the wrong thing about it. */
export const HEALING_MUTANTS: readonly Mutant[] = [
  {
    name: 'unreachable-leads',
    bug: 'a leader whose followers cannot reach it keeps its partitions',
    file: 'controller/demotion/demotion_judge.ts',
    find: '      ...this.#unreachable(moment),\n',
    replace: '',
    profile: {
      faults: [{ 'closed port': 1, 'large packets lost': 1 }],
      faultEveryMs: [10_000],
      stretch: [4],
      settings: ['tuned'],
    },
  },
  {
    name: 'restart-unreachable',
    bug: 'a broker is demoted for the silence of its last process',
    file: 'controller/demotion/demotion_judge.ts',
    find: 'atMs - sinceMs >= STALL_MS',
    replace: 'atMs - sinceMs >= -Infinity',
    profile: { faults: [{ kill: 1 }], faultEveryMs: [1_500], stretch: [4], settings: ['tuned'] },
  },
  {
    name: 'dead-target-kept',
    bug: 'a move to a dead broker is never given up',
    file: 'controller/healing/self_healing.ts',
    find: 'if (lost.length > 0) {',
    replace: 'if (lost.length < 0) {',
    profile: { shapes: [[0, 1, 5]], scenarios: ['rebuild'], faults: [{}], chaosMs: 30_000 },
  },
  {
    name: 'lost-vote-unnamed',
    bug: 'health is green although a removed controller could make the quorum safer',
    file: 'monitor/alerts/voter_rules.ts',
    find: 'if (now === possible) return [];',
    replace: 'if (now <= possible) return [];',
    profile: { scenarios: ['voters'], faults: [{}], chaosMs: 1_000 },
  },
  {
    name: 'failed-follower-awaited',
    bug: 'commits wait for a follower whose directory has failed',
    file: 'replica/partition_leadership.ts',
    find: '    if (follower.lastFetchMs <= Math.max(this.#shrunkAtMs, moment.nowMs - STALL_MS)) return false;\n',
    replace: '',
    profile: { ...sickWith('failed directory'), directories: [2] },
  },
  {
    name: 'addresses-forgotten',
    bug: 'a node cannot connect to its peers while the name server fails',
    file: 'io/keeping_lookup.ts',
    find: 'answer(isFailure ? (last ?? found) : found);',
    replace: 'answer(found);',
    profile: sickWith('names fail'),
  },
  {
    name: 'one-demotion-only',
    bug: 'a second hung disk among five is never demoted',
    file: 'controller/demotion/demotion_judge.ts',
    find: '      const machine = machineOfId(symptom.brokerId, brokers);\n',
    replace:
      '      const machine = machineOfId(symptom.brokerId, brokers);\n      if (demoted.some(each => calmMs(each) === 0)) continue;\n',
    profile: { ...sickWith('two hung disks'), shapes: [[5, 0, 0]] },
  },
  {
    name: 'exit-without-reserve',
    bug: 'a node exits when its reserve is used up',
    file: 'node/lasting_node.ts',
    find: '|| !isLackOfSpace(failure)',
    replace: '|| true',
    profile: { faults: [{ 'starved disk': 1 }], stretch: [4], chaosMs: 30_000 },
  },
  {
    name: 'inodes-ignored',
    bug: 'a leader without inodes keeps its partitions until a write fails',
    file: 'log/space/directory_room.ts',
    find: 'this.#freeInodes = inodes?.free ?? Infinity;',
    replace: 'this.#freeInodes = Infinity;',
    profile: sickWith('few inodes'),
  },
  {
    name: 'cut-off-coordinator',
    bug: 'a coordinator that is cut off answers with its old offsets',
    file: 'broker/membership/session_lease.ts',
    find: '    if (this.review() || this.#expiredMs !== undefined) return true;\n',
    replace: '    if (this.review() || this.#hadLeaderMs >= 0) return false;\n',
    profile: { settings: ['default'], faults: [{ partition: 1 }], faultEveryMs: [10_000], stretch: [2] },
  },
];
