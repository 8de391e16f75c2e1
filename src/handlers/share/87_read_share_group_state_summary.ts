import { ReadShareGroupStateSummary } from '../../messages/87_read_share_group_state_summary.ts';
import type { Handle } from '../api_handler.ts';

/** Reads the start offsets of share partitions, for the coordinator of their group. */
export const handleReadShareGroupStateSummary: Handle<
  typeof ReadShareGroupStateSummary,
  'shareCoordinator'
> = (request, _context, { shareCoordinator }) => shareCoordinator.answer(ReadShareGroupStateSummary, request);
