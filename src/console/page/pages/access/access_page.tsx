import { useState } from 'preact/hooks';
import type { ClusterUser } from '../../../api/access.ts';
import { Action } from '../../components/button.tsx';
import { Tabs } from '../../components/tabs.tsx';
import { PageHead } from '../../shell/page_head.tsx';
import { replaceQuery, route } from '../../state/route.ts';
import { useStore } from '../../state/store.ts';
import { AclDialog } from './acl_dialog.tsx';
import { AclsTab } from './acls_tab.tsx';
import { CheckTab } from './check_tab.tsx';
import { UserDialog } from './user_dialog.tsx';
import { UsersTab } from './users_tab.tsx';

const TABS = [
  ['users', 'Users'],
  ['acls', 'ACLs'],
  ['check', 'Check a permission'],
] as const;

/** The users of the cluster and what they may do. */
export function AccessPage() {
  const { query } = useStore(route);
  const [editing, setEditing] = useState<'user' | 'acl' | undefined>(undefined);
  /** Counts the changes, so that lists load again. */
  const [changes, setChanges] = useState(0);
  const shown = query.get('tab') ?? 'users';
  const changed = () => setChanges(before => before + 1);
  const showAclsOf = ({ name }: ClusterUser) =>
    replaceQuery({ tab: 'acls', user: name, filter: undefined, sort: undefined });
  return (
    <>
      <PageHead
        title="Access"
        actions={
          <>
            <Action needs="admin" icon="plus" onClick={() => setEditing('user')}>
              Add a user
            </Action>
            <Action needs="admin" tone="primary" icon="plus" onClick={() => setEditing('acl')}>
              Add an ACL
            </Action>
          </>
        }
      />
      <Tabs
        label="Access"
        tabs={TABS}
        shown={shown}
        onShow={tab => replaceQuery({ tab, user: undefined, filter: undefined, sort: undefined })}
      >
        {shown === 'acls' ? (
          <AclsTab key={query.get('user')} user={query.get('user') ?? undefined} changes={changes} />
        ) : shown === 'check' ? (
          <CheckTab />
        ) : (
          <UsersTab changes={changes} onOpen={showAclsOf} />
        )}
      </Tabs>
      {editing === 'user' && <UserDialog onDone={changed} onClose={() => setEditing(undefined)} />}
      {editing === 'acl' && (
        <AclDialog user={query.get('user') ?? ''} onDone={changed} onClose={() => setEditing(undefined)} />
      )}
    </>
  );
}
