import type { Backup } from '../../../api/backup.ts';
import { Card } from '../../components/states.tsx';
import { useResource } from '../../state/resource.ts';
import { linkTo } from '../../state/route.ts';
import { BackupState } from '../backup/backup_state.tsx';

/** The state of the backup; nothing without a backup. */
export function BackupCard() {
  const { data } = useResource<Backup>('backup', { everyMs: 10_000 });
  if (data === undefined || data.url === null) return null;
  return (
    <Card title="Backup" actions={<a href={linkTo(['backup'])}>Restore points</a>}>
      <BackupState backup={data} />
    </Card>
  );
}
