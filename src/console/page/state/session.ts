import type { Me, Role } from '../../api/session.ts';
import { get, problemOf } from './api_client.ts';
import { Store, useStore } from './store.ts';

/** The user of the page, or why it is unknown. */
export const session = new Store<{ readonly me: Me | undefined; readonly problem: string | undefined }>({
  me: undefined,
  problem: undefined,
});

export async function askWhoIAm(): Promise<void> {
  try {
    session.set({ me: await get<Me>('me'), problem: undefined });
  } catch (error) {
    session.set({ me: session.value.me, problem: problemOf(error) });
  }
}

const RANK: Readonly<Record<Role, number>> = { viewer: 0, operator: 1, admin: 2 };

/** Why the user lacks a role; undefined if the user has it. */
function whyNot(me: Me | undefined, needed: Role): string | undefined {
  if (me === undefined) return 'Your role is still being loaded.';
  // The node decides by the ACLs of each resource.
  if (me.hasAcls) return undefined;
  if (me.readOnly && needed !== 'viewer') {
    return me.why ?? 'This console is read-only. Log in with another role to change something.';
  }
  if (me.role !== null && RANK[me.role] >= RANK[needed]) return undefined;
  return `This needs the role ${needed}, and your role is ${me.role ?? 'none'}. Log in as a user with the role ${needed}.`;
}

export function useWhyNot(needed: Role): string | undefined {
  return whyNot(useStore(session).me, needed);
}
