import { ReadShareGroupState } from '../../messages/84_read_share_group_state.ts';
import type { Handle } from '../api_handler.ts';

/** Reads the states of share partitions for their leaders, and fences earlier leaders. */
export const handleReadShareGroupState: Handle<typeof ReadShareGroupState, 'shareCoordinator'> = (
  request,
  _context,
  { shareCoordinator },
) => shareCoordinator.answer(ReadShareGroupState, request);
