import { InitializeShareGroupState } from '../../messages/83_initialize_share_group_state.ts';
import type { Handle } from '../api_handler.ts';

/** Begins the states of share partitions, for the coordinator of their group. */
export const handleInitializeShareGroupState: Handle<typeof InitializeShareGroupState, 'shareCoordinator'> = (
  request,
  _context,
  { shareCoordinator },
) => shareCoordinator.answer(InitializeShareGroupState, request);
