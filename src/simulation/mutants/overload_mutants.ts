import type { Mutant } from './mutant.ts';

/** Bugs in the budget for producers, and in the order of their batches. */
export const OVERLOAD_MUTANTS: readonly Mutant[] = [
  {
    name: 'evict-recent-producer',
    bug: 'a producer that may still retry is evicted',
    file: 'log/producers/producer_budget.ts',
    find: 'return Math.ceil(this.#options.idleMs() / 1000);',
    replace: 'return 1;',
    profile: { scenarios: ['producers'] },
  },
  {
    name: 'producers-unlimited',
    bug: 'a leader accepts new producers above its budget',
    file: 'log/producers/producer_budget.ts',
    find: 'this.#count < limit && count < MAX_PARTITION_PRODUCERS',
    replace: 'count < MAX_PARTITION_PRODUCERS',
    profile: { scenarios: ['producers'] },
  },
  {
    name: 'overtake-refused-batch',
    bug: "a producer's second batch is written although its first was refused",
    file: 'replica/admission.ts',
    find: 'damage, refusedBatch, producerBudget',
    replace: 'damage, producerBudget',
    profile: { scenarios: ['producers'] },
  },
  {
    name: 'overtake-at-new-leader',
    bug: "a producer's second batch is written although a former leader refused its first",
    file: 'replica/admission.ts',
    find: 'producerBudget, missingBatch]',
    replace: 'producerBudget]',
  },
  {
    name: 'producers-never-evicted',
    bug: 'idle producers fill the budget until they expire',
    file: 'log/producers/producer_budget.ts',
    find: 'account.evict(this.nowSeconds() - idleSeconds, most);',
    replace: '',
    profile: { scenarios: ['producers'] },
  },
];
