import { addController } from '../../client/admin/add_controller.ts';
import { removeController } from '../../client/admin/remove_nodes.ts';
import { failed } from '../../model/failure.ts';
import { parseCount } from '../input/parse.ts';
import { text } from '../output/blocks.ts';
import type { Action } from '../run_action.ts';

type VoterAction = Action<[id: string], { readonly execute?: boolean }>;

export const clusterAddController = changeVoters(addController, 'It is not a voter yet');
export const clusterRemoveController = changeVoters(removeController, 'It is still a voter');

/** @param unchanged the state after a preview */
function changeVoters(change: typeof addController, unchanged: string): VoterAction {
  return async (context, [id], { execute = false }) => {
    const nodeId = parseCount(id, 'The id of a controller', 0);
    if (failed(nodeId)) return nodeId;
    const client = await context.connect();
    if (failed(client)) return client;
    const voters = await change(client, nodeId, { validateOnly: !execute });
    if (failed(voters)) return voters;
    const notes = execute ? [] : context.proposes(unchanged).map(text);
    const now = `The voters ${execute ? 'are now' : 'would be'} ${voters.join(', ')}.`;
    await context.output.show({ voters, isDone: execute }, text(now), ...notes);
    return undefined;
  };
}
