import { WriteShareGroupState } from '../../messages/85_write_share_group_state.ts';
import type { Handle } from '../api_handler.ts';

/** Changes the states of share partitions as their leaders want. */
export const handleWriteShareGroupState: Handle<typeof WriteShareGroupState, 'shareCoordinator'> = (
  request,
  _context,
  { shareCoordinator },
) => shareCoordinator.answer(WriteShareGroupState, request);
