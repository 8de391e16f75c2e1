import type { Failure } from '../../model/failure.ts';
import type { Access } from '../authorization/access.ts';

/** Checks that the client may describe the topics to which a member of a group subscribes. */
export function checkSubscription(topics: readonly string[] | null, access: Access): Failure | undefined {
  for (const topic of topics ?? []) {
    const denied = access.check('DESCRIBE Topic', topic);
    if (denied !== undefined) return denied;
  }
  return undefined;
}

/** The response to a heartbeat of a consumer or share group that is refused. */
export const heartbeatRefused = ({ code, message }: Failure) => ({
  throttleTimeMs: 0,
  errorCode: code,
  errorMessage: message,
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
});
