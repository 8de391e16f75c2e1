import { MAX_STRING_BYTES } from '../../model/limits.ts';
import type { Random } from '../../model/ports.ts';
import { randomUuidText } from '../member_id.ts';

/** The id of a member that joins with the classic protocol: its name and a UUID, if the protocol has room for both. */
export function newMemberId(name: string, random: Random): string {
  const suffix = `-${randomUuidText(random)}`;
  return (Buffer.byteLength(name) + suffix.length > MAX_STRING_BYTES ? 'member' : name) + suffix;
}
