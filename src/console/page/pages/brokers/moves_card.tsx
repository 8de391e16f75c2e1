import type { Page } from '../../../api/common.ts';
import type { RunningMove } from '../../../api/moves.ts';
import { ProgressBar } from '../../components/progress_bar.tsx';
import { Card, Loaded } from '../../components/states.tsx';
import type { Column } from '../../components/table.tsx';
import { formatBytes, formatCount } from '../../format/numbers.ts';
import { useResource } from '../../state/resource.ts';
import { MovesTable } from './moves_table.tsx';

const COPIED: Column<RunningMove> = {
  key: 'copied',
  title: 'Copied',
  least: 200,
  cell: ({ bytes, copiedBytes }) => {
    if (bytes === null || copiedBytes === null) return '–';
    // The brokers report their sizes at slightly different times.
    const copied = Math.min(Number(copiedBytes), Number(bytes));
    return (
      <span class="row inline">
        <ProgressBar done={copied} total={Number(bytes)} width="80px" />
        <span>
          {formatBytes(copied)} of {formatBytes(bytes)}
        </span>
      </span>
    );
  },
};

export function MovesCard() {
  const moves = useResource<Page<RunningMove>>('moves', { everyMs: 3_000 });
  return (
    <Card title="Running moves" isFlush={(moves.data?.total ?? 0) > 0}>
      <Loaded of={moves} what="the moves">
        {({ items, total }) =>
          total === 0 ? (
            <p class="muted">No replicas are moving.</p>
          ) : (
            <>
              <MovesTable label="Running moves" moves={items} bytes={COPIED} />
              {total > items.length && (
                <p class="table-note">
                  The first {formatCount(items.length)} of {formatCount(total)} moves.{' '}
                  <code>odradek cluster reassign --list</code> shows all.
                </p>
              )}
            </>
          )
        }
      </Loaded>
    </Card>
  );
}
