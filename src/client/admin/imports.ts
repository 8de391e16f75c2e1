import type { ImportResponse } from '../../messages/imports/import_calls.ts';
import type { Failure } from '../../model/failure.ts';
import type { ImportCall } from '../../peers/calls/import_calls.ts';
import { IMPORT_CALLS } from '../../peers/calls/import_calls.ts';
import type { PeerClient } from '../../peers/peer_client.ts';
import type { ClusterClient, Target } from '../cluster_client.ts';
import { callCluster } from './private_call.ts';

/** Makes a call about imported topics, and repeats it through failovers. */
export function callImports(
  client: ClusterClient,
  call: ImportCall,
  options: { readonly target?: Target; readonly lane?: PeerClient } = {},
): Promise<ImportResponse | Failure> {
  return callCluster(client, call, {
    family: IMPORT_CALLS,
    target: 'controller',
    mayPass: () => true,
    ...options,
  });
}
