/* The bounds of the searches, and the bugs that they must find. */
import type { Mutant } from '../mutants/mutant.ts';
import type { Bounds } from './model.ts';

interface Search {
  readonly small: Bounds;
  readonly large: Bounds;
  /** Searched with the large bounds, without bugs. Bounds that include all of them have too many states. */
  readonly further?: readonly Bounds[];
  /** Each of the two bounds finds each bug. */
  readonly bugs: readonly Mutant[];
}

const CHANGE = 'controller/partitions/partition_change.ts';
const CHOICE = 'controller/partitions/choose_leader.ts';

export const SEARCHES: Readonly<Record<string, Search>> = {
  'lost caches': {
    small: { minIsr: 2, records: 1, kills: 3, losses: 1, loss: 'cache' },
    large: { minIsr: 2, records: 2, kills: 3, losses: 2, loss: 'cache' },
    bugs: [
      {
        name: 'last-leader-unasked',
        bug: 'the last leader is elected without a comparison',
        file: CHANGE,
        find: 'return isCompared ?',
        replace: 'return false ?',
      },
    ],
  },
  'stale disks': {
    small: { minIsr: 1, records: 1, kills: 3, losses: 1, loss: 'stale' },
    large: { minIsr: 2, records: 2, kills: 3, losses: 1, loss: 'stale', hasAbsences: true },
    bugs: [
      {
        name: 'suspect-stays-eligible',
        bug: 'a suspect replica stays eligible',
        file: CHANGE,
        find: " && standingOf(replica) === 'complete'",
        replace: '',
      },
    ],
  },
  'lost ends': {
    small: { minIsr: 1, records: 2, kills: 3, losses: 1, loss: 'short' },
    large: { minIsr: 1, records: 2, kills: 3, losses: 3, loss: 'short', hasAbsences: true },
    bugs: [
      {
        name: 'lost-offsets-reused',
        bug: 'a leader skips only the offsets that it has lost itself',
        file: CHOICE,
        find: '{ leader: best.id, lostEnd }',
        replace: '{ leader: best.id }',
      },
      {
        name: 'lost-ends-wait',
        bug: 'a partition waits for records that no replica has',
        file: CHOICE,
        find: 'return isFinal ?',
        replace: 'return false ?',
      },
    ],
  },
  'unseen losses': {
    small: { minIsr: 2, records: 1, kills: 3, losses: 1, loss: 'unseen' },
    large: { minIsr: 2, records: 2, kills: 3, losses: 1, loss: 'unseen' },
    bugs: [
      {
        name: 'no-objection',
        bug: 'a follower obeys a leader that lacks committed records',
        file: 'replica/disputes.ts',
        find: 'if (!isCurrent || ',
        replace: 'if (true || ',
      },
    ],
  },
  'late metadata': {
    small: { minIsr: 2, records: 1, kills: 1, delays: 1, losses: 1, loss: 'short' },
    large: { minIsr: 2, records: 1, kills: 1, delays: 2, losses: 1, loss: 'short' },
    bugs: [
      {
        name: 'joining-replica-ignored',
        bug: 'a leader commits without a follower that it has proposed',
        file: 'replica/partition_leadership.ts',
        find: "this.#pending?.kind === 'expand' && ",
        replace: 'false && ',
      },
      {
        name: 'former-process-joins',
        bug: 'a replica joins by the fetch of its former process',
        file: 'controller/partitions/alter_partition.ts',
        find: 'epoch === broker.epoch',
        replace: 'true',
      },
    ],
  },
  handovers: {
    small: { minIsr: 2, records: 2, delays: 1, handovers: 1 },
    large: { minIsr: 2, records: 2, kills: 1, delays: 1, handovers: 1 },
    further: [
      { minIsr: 2, records: 2, delays: 1, shrinks: 1, handovers: 1 },
      { minIsr: 2, records: 2, kills: 1, shrinks: 1, handovers: 1 },
      { minIsr: 2, records: 1, kills: 1, delays: 1, shrinks: 1, handovers: 1 },
    ],
    bugs: [
      {
        name: 'pause-awaits-nothing',
        bug: 'a leader that pauses waits only for the records that are committed already',
        file: 'replica/write_pauses.ts',
        find: 'partition.log!.endOffset',
        replace: 'partition.log!.highWatermark',
      },
      {
        name: 'pause-holds-nothing',
        bug: 'a leader waits for its followers, but goes on appending',
        file: 'replica/write_pauses.ts',
        find: '      this.#hold(partition, pause);\n',
        replace: '',
      },
    ],
  },
  demotions: {
    small: { minIsr: 2, records: 1, delays: 1, shrinks: 1, demotions: 1 },
    large: { minIsr: 2, records: 1, kills: 1, delays: 1, shrinks: 1, demotions: 1 },
    bugs: [
      {
        name: 'demotion-elects-anyone',
        bug: 'any healthy replica replaces a demoted replica',
        file: 'controller/partitions/partition_changer.ts',
        find: 'partition.isr.filter(replica => !this.isKeptOut(',
        replace: 'partition.replicas.filter(replica => !this.isKeptOut(',
      },
    ],
  },
};
