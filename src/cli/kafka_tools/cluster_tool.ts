import { failed } from '../../model/failure.ts';
import type { ToolAction } from './given.ts';
import { printLines } from './print_lines.ts';

/** kafka-cluster cluster-id. */
export const clusterId: ToolAction = async (context, _args, given) => {
  const command = given.required('cluster-id');
  if (failed(command)) return command;
  const client = await context.connect();
  if (failed(client)) return client;
  return (
    (await client.refreshMetadata()) ??
    (await printLines(context, [`Cluster ID: ${client.metadata.clusterId}`]))
  );
};
