import { DeleteShareGroupState } from '../../messages/86_delete_share_group_state.ts';
import type { Handle } from '../api_handler.ts';

/** Deletes the states of share partitions, for the coordinator of their group. */
export const handleDeleteShareGroupState: Handle<typeof DeleteShareGroupState, 'shareCoordinator'> = (
  request,
  _context,
  { shareCoordinator },
) => shareCoordinator.answer(DeleteShareGroupState, request);
