import { removeBroker } from '../../client/admin/remove_nodes.ts';
import { failed } from '../../model/failure.ts';
import { parseCount } from '../input/parse.ts';
import { text } from '../output/blocks.ts';
import type { Action } from '../run_action.ts';

export const brokerUnregister: Action<[id: string], { readonly execute?: boolean }> = async (
  context,
  [id],
  { execute = false },
) => {
  const nodeId = parseCount(id, 'The id of a broker', 0);
  if (failed(nodeId)) return nodeId;
  const client = await context.connect();
  if (failed(client)) return client;
  const failure = await removeBroker(client, nodeId, { validateOnly: !execute });
  if (failure !== undefined) return failure;
  if (!execute) {
    const notes = context.proposes('It is still registered').map(text);
    const data = { nodeId, isRegistered: true };
    await context.output.show(data, text(`Broker ${id} can be removed from the cluster.`), ...notes);
    return undefined;
  }
  await context.output.show({ nodeId, isRegistered: false }, text(`Broker ${id} is no longer registered.`));
  return undefined;
};
