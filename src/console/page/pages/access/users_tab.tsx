import { useEffect, useState } from 'preact/hooks';
import type { ClusterUser } from '../../../api/access.ts';
import { Badge } from '../../components/badge.tsx';
import { Action } from '../../components/button.tsx';
import { ConfirmDialog } from '../../components/dialog.tsx';
import { Name } from '../../components/name.tsx';
import { NameFilter } from '../../components/name_filter.tsx';
import { Card, Empty, Note } from '../../components/states.tsx';
import { type Column, Table } from '../../components/table.tsx';
import { formatCount } from '../../format/numbers.ts';
import { send } from '../../state/api_client.ts';
import { useListChoice } from '../../state/list_choice.ts';
import { usePagedList } from '../../state/paged_list.ts';
import { toast } from '../../state/toasts.ts';
import { UserDialog } from './user_dialog.tsx';

interface UsersTabProps {
  readonly changes: number;
  onOpen(user: ClusterUser): void;
}

export function UsersTab({ changes, onOpen }: UsersTabProps) {
  const choice = useListChoice();
  const users = usePagedList<ClusterUser>('users', { query: { filter: choice.settledFilter } });
  const [open, setOpen] = useState<{ readonly user: ClusterUser; readonly what: 'edit' | 'delete' }>();
  useEffect(() => {
    if (changes > 0) users.reload();
  }, [changes]);
  const columns: readonly Column<ClusterUser>[] = [
    {
      key: 'name',
      title: 'User',
      least: 240,
      cell: ({ isSuperUser, name }) => (
        <>
          <Name text={name} />{' '}
          {isSuperUser && (
            <Badge tone="accent" title="The setting super.users names this user, who may do everything.">
              super user
            </Badge>
          )}
        </>
      ),
    },
    {
      key: 'login',
      title: 'Password for',
      width: '272px',
      isWide: true,
      cell: ({ mechanisms }) => mechanisms.join(', ') || <span class="muted">no password</span>,
    },
    { key: 'acls', title: 'ACLs', width: '64px', isNumber: true, cell: ({ acls }) => formatCount(acls) },
    {
      key: 'do',
      title: 'Change',
      width: '92px',
      cell: user => (
        <>
          <Action
            needs="admin"
            isSmall
            tone="quiet"
            icon="edit"
            label={`Set the password of ${user.name}`}
            onClick={() => setOpen({ user, what: 'edit' })}
          />
          {user.mechanisms.length > 0 && (
            <Action
              needs="admin"
              isSmall
              tone="quiet"
              icon="trash"
              label={`Delete the user ${user.name}`}
              onClick={() => setOpen({ user, what: 'delete' })}
            />
          )}
        </>
      ),
    },
  ];
  const close = () => setOpen(undefined);
  const remove = async () => {
    await send('DELETE', `users/${encodeURIComponent(open!.user.name)}`);
    toast('good', `Deleted the user ${open!.user.name}.`);
    users.reload();
  };
  return (
    <>
      <div class="toolbar">
        <NameFilter things="users" choice={choice} />
      </div>
      {users.problem !== undefined && <Note tone="bad">{users.problem}</Note>}
      <Card isFlush>
        {users.total === undefined ? (
          users.problem === undefined && <p class="loading">Loading the users…</p>
        ) : users.total === 0 ? (
          <Empty title={choice.settledFilter === undefined ? 'There are no users yet' : 'No user matches'}>
            <p>These users can authenticate with SASL/SCRAM, and log in to this console.</p>
          </Empty>
        ) : (
          <Table
            label="Users"
            columns={columns}
            count={users.total}
            row={users.row}
            onSeen={users.seen}
            onOpen={onOpen}
          />
        )}
      </Card>
      {open?.what === 'edit' && <UserDialog name={open.user.name} onDone={users.reload} onClose={close} />}
      {open?.what === 'delete' && (
        <ConfirmDialog title="Delete a user" verb="Delete" onConfirm={remove} onClose={close}>
          <p>
            <strong>{open.user.name}</strong> can no longer log in. Open connections stay until their clients
            log in again. The user's ACLs stay too.
          </p>
        </ConfirmDialog>
      )}
    </>
  );
}
