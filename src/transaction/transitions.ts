import { assert } from '../model/assert.ts';
import { NO_PRODUCER_ID } from '../model/ids.ts';
import { isExhausted, type Transaction, type TransactionState } from './transaction.ts';

/** An abort without an open transaction raises the epoch in protocol v2. */
const AFTER_IDLE: readonly TransactionState[] = ['Empty', 'Ongoing', 'PrepareAbort'];

const NEXT_STATES: Record<TransactionState, readonly TransactionState[]> = {
  Empty: AFTER_IDLE,
  Ongoing: ['Ongoing', 'PrepareCommit', 'PrepareAbort'],
  PrepareCommit: ['CompleteCommit'],
  PrepareAbort: ['CompleteAbort'],
  CompleteCommit: AFTER_IDLE,
  CompleteAbort: AFTER_IDLE,
};

/**
 * Asserts that the coordinator may write `next` after `present`. Replayed records are not checked: compaction removes
 * the states between them.
 */
export function assertTransition(id: string, present: Transaction | undefined, next: Transaction): void {
  const problem = findProblem(present, next);
  if (problem !== undefined) assert(false, `the transactional id ${JSON.stringify(id)} ${problem}`);
}

function findProblem(present: Transaction | undefined, next: Transaction): string | undefined {
  if (present === undefined) return next.state === 'Empty' ? undefined : `starts in state ${next.state}`;
  if (!NEXT_STATES[present.state].includes(next.state)) return `goes from ${present.state} to ${next.state}`;
  const isOpen = present.state === 'Ongoing';
  if (isOpen && losesPartitions(present, next)) return 'loses partitions that need a marker';
  const isNewIdDue = isExhausted(present.producerEpoch) || present.nextProducerId !== NO_PRODUCER_ID;
  if (isNewIdDue && !isOpen) return undefined;
  if (next.producerId !== present.producerId)
    return `changes its producer id from ${present.producerId} to ${next.producerId}`;
  if (next.producerEpoch < present.producerEpoch)
    return `lowers its producer epoch from ${present.producerEpoch} to ${next.producerEpoch}`;
  return undefined;
}

/** Compares counts only, so that the cost does not grow with the partitions of a topic. */
function losesPartitions(present: Transaction, next: Transaction): boolean {
  for (const [topic, { size }] of present.partitions) {
    if ((next.partitions.get(topic)?.size ?? 0) < size) return true;
  }
  return false;
}
