import { useEffect, useState } from 'preact/hooks';
import type { Acl, AclChanges } from '../../../api/access.ts';
import { Badge } from '../../components/badge.tsx';
import { Action, Button, Segments } from '../../components/button.tsx';
import { ConfirmDialog } from '../../components/dialog.tsx';
import { Name } from '../../components/name.tsx';
import { NameFilter } from '../../components/name_filter.tsx';
import { Card, Empty, Note } from '../../components/states.tsx';
import { type Column, Table } from '../../components/table.tsx';
import { aclText, resourceText, userText } from '../../format/acl_text.ts';
import { send } from '../../state/api_client.ts';
import { useListChoice } from '../../state/list_choice.ts';
import { usePagedList } from '../../state/paged_list.ts';
import { replaceQuery } from '../../state/route.ts';
import { toast } from '../../state/toasts.ts';

interface AclsTabProps {
  /** Shows the ACLs of this user alone. */
  readonly user: string | undefined;
  readonly changes: number;
}

export function AclsTab({ user, changes }: AclsTabProps) {
  const choice = useListChoice();
  const sort = choice.sort.key === 'resource' ? 'resource' : 'user';
  const acls = usePagedList<Acl>('acls', { query: { filter: choice.settledFilter, sort, user } });
  const [removing, setRemoving] = useState<Acl>();
  useEffect(() => {
    if (changes > 0) acls.reload();
  }, [changes]);
  const userColumn: Column<Acl> = {
    key: 'user',
    title: 'User',
    cell: acl => <Name text={userText(acl)} />,
  };
  const resourceColumn: Column<Acl> = {
    key: 'resource',
    title: 'Resource',
    cell: acl => <Name text={resourceText(acl)} />,
  };
  const columns: readonly Column<Acl>[] = [
    ...(sort === 'user' ? [userColumn, resourceColumn] : [resourceColumn, userColumn]),
    {
      key: 'right',
      title: 'Right',
      least: 112,
      cell: ({ operation, permission }) => (
        <>
          {permission === 'DENY' && <Badge tone="bad">deny</Badge>}{' '}
          {operation.toLowerCase().replaceAll('_', ' ')}
        </>
      ),
    },
    {
      key: 'host',
      title: 'From',
      width: '150px',
      isWide: true,
      cell: ({ host }) => (host === '*' ? 'anywhere' : host),
    },
    {
      key: 'do',
      title: 'Remove',
      isUntitled: true,
      width: '52px',
      cell: acl => (
        <Action
          needs="admin"
          isSmall
          tone="quiet"
          icon="trash"
          label={`Remove the ACL: ${aclText(acl)}`}
          onClick={() => setRemoving(acl)}
        />
      ),
    },
  ];
  const remove = async () => {
    const change: AclChanges = { remove: [removing!] };
    await send('PATCH', 'acls', change);
    toast('good', 'Removed the ACL.');
    acls.reload();
  };
  return (
    <>
      <div class="toolbar">
        <NameFilter things="ACLs" choice={choice} />
        <Segments
          label="Order"
          value={sort}
          choices={[
            { value: 'user', text: 'By user' },
            { value: 'resource', text: 'By resource' },
          ]}
          onChoose={key => choice.setSort({ key, order: 'asc' })}
        />
        {user !== undefined && (
          <Button icon="close" onClick={() => replaceQuery({ user: undefined })}>
            Only {user}
          </Button>
        )}
      </div>
      {acls.problem !== undefined && <Note tone="bad">{acls.problem}</Note>}
      <Card isFlush>
        {acls.total === undefined ? (
          acls.problem === undefined && <p class="loading">Loading the ACLs…</p>
        ) : acls.total === 0 ? (
          <Empty title="No ACLs">
            <p>
              With an authorizer, users without an ACL may do nothing. The tab “Check a permission” tells why.
            </p>
          </Empty>
        ) : (
          <Table label="ACLs" columns={columns} count={acls.total} row={acls.row} onSeen={acls.seen} />
        )}
      </Card>
      {removing !== undefined && (
        <ConfirmDialog
          title="Remove an ACL"
          verb="Remove"
          onConfirm={remove}
          onClose={() => setRemoving(undefined)}
        >
          <p>{aclText(removing)}</p>
        </ConfirmDialog>
      )}
    </>
  );
}
