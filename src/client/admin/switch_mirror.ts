import type { MirrorResponse } from '../../messages/mirror/mirror_calls.ts';
import { listed } from '../../model/counted.ts';
import { Errors, isRetriable } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { Deadline } from '../../model/tasks/deadline.ts';
import { wait } from '../../model/wait.ts';
import type { MirrorCall } from '../../peers/calls/mirror_calls.ts';
import type { ClusterClient } from '../cluster_client.ts';
import { callMirrors, SOURCE_UNREACHABLE } from './mirrors.ts';

const POLL_MS = 250;
/** The first attempt may see the last records or markers of a producer that has just stopped. */
const MAX_ATTEMPTS_WITH_WRITES = 2;

interface SwitchOptions {
  readonly timeoutMs: number;
  readonly onWait?: (reason: string) => void;
}

/** Promotes, fails over or reverses a mirror, and waits until its topics are in their new state. */
export async function switchMirror(
  client: ClusterClient,
  call: MirrorCall,
  { onWait, timeoutMs }: SwitchOptions,
): Promise<MirrorResponse | Failure> {
  if (call.isDryRun === true) return await callMirrors(client, call);
  const { clock } = client.ports;
  const deadline = new Deadline(clock, timeoutMs);
  for (let writes = 0; ; await wait(clock, POLL_MS)) {
    const answer = await callMirrors(client, call);
    if (failed(answer)) {
      const isTemporary =
        answer.code === Errors.INVALID_UPDATE_VERSION ||
        (isRetriable(answer.code) && answer.code !== SOURCE_UNREACHABLE);
      if (!isTemporary || deadline.isOver || client.isClosed) return answer;
      continue;
    }
    if (answer.waitsFor.length === 0)
      return { ...answer, waitsFor: await awaitTopics(client, call.mirror, deadline) };
    const reason = answer.waitsFor.join('. ');
    writes = answer.isSourceWritten ? writes + 1 : 0;
    if (deadline.isOver || writes >= MAX_ATTEMPTS_WITH_WRITES)
      return new Failure(Errors.POLICY_VIOLATION, `Cannot promote yet, and the mirror goes on. ${reason}`);
    onWait?.(reason);
  }
}

/** @returns what is not finished at the deadline */
async function awaitTopics(client: ClusterClient, mirror: string, deadline: Deadline): Promise<string[]> {
  for (; ; await wait(client.ports.clock, POLL_MS)) {
    const status = await callMirrors(client, { operation: 'status', mirror });
    if (failed(status)) {
      if (deadline.isOver || client.isClosed) return [status.message];
      continue;
    }
    const { problems, topics } = status.mirrors[0]!;
    const pending = topics
      .filter(({ state }) => state === 'switching' || state === 'reversing')
      .map(({ name }) => name);
    if (pending.length === 0) return [];
    if (deadline.isOver)
      return [
        `The switch of ${listed(pending, 5)} goes on by itself. It needs a leader and enough in-sync replicas for each partition.`,
        ...problems,
      ];
  }
}
