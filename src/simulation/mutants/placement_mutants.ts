import type { Profile } from '../run/plan.ts';
import type { Mutant } from './mutant.ts';

const RACKS: Profile = { shapes: [[0, 1, 4]], scenarios: ['racks'], faults: [{}], chaosMs: 5_000 };

/** Bugs with which a cluster does not return to a safe and even layout. */
export const PLACEMENT_MUTANTS: readonly Mutant[] = [
  {
    name: 'spread-not-restored',
    bug: 'replicas that were rebuilt in the same rack stay there when the other rack returns',
    file: 'controller/placement/planner.ts',
    find: '      yield* spreadReplicas(layout);\n',
    replace: '',
    profile: RACKS,
  },
  {
    name: 'newcomer-unmarked',
    bug: 'the controller does not store that a broker has joined, which therefore gets no share',
    file: 'controller/healing/share_changes.ts',
    find: 'const isOwed = hasJoined || ',
    replace: 'const isOwed = ',
    profile: RACKS,
  },
  {
    name: 'share-before-spread',
    bug: 'a newcomer gets replicas whose partitions are then in fewer racks',
    file: 'controller/healing/balancer.ts',
    find: 'return { ...broker, disks: directories };',
    replace: 'return { ...broker, disks: directories, rack: newcomers.length > 0 ? null : broker.rack };',
    profile: RACKS,
  },
];
