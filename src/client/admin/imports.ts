import { CreateTopics } from '../../messages/19_create_topics.ts';
import type { ImportCall, ImportResponse } from '../../messages/imports/import_calls.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { importAnswerIn, importRequest } from '../../peers/import_call.ts';
import type { PeerClient } from '../../peers/peer_client.ts';
import type { ClusterClient, Target } from '../cluster_client.ts';

/** An append may have to wait until a slow follower has left the in-sync replicas. */
const MIN_CALL_MS = 60_000;

/** Makes a call about imported topics, and repeats it through failovers. */
export async function callImports(
  client: ClusterClient,
  call: ImportCall,
  { target = 'controller', ...options }: { readonly target?: Target; readonly lane?: PeerClient } = {},
): Promise<ImportResponse | Failure> {
  const response = await client.request(target, CreateTopics, importRequest(call), {
    ...options,
    timeoutMs: Math.max(MIN_CALL_MS, client.timeouts.apiTimeoutMs),
    errorOf: each => {
      const answer = importAnswerIn(each);
      return failed(answer) ? answer : undefined;
    },
  });
  return importAnswerIn(response);
}
