import type { Cluster } from '../../../api/cluster.ts';
import type { Configs } from '../../../api/common.ts';
import { ConfigsTable } from '../../components/configs_table.tsx';
import { Select } from '../../components/form.tsx';
import { PageHead } from '../../shell/page_head.tsx';
import { live } from '../../state/live.ts';
import { useResource } from '../../state/resource.ts';
import { replaceQuery, route } from '../../state/route.ts';
import { useStore } from '../../state/store.ts';

/** The dynamic defaults of all brokers, or the settings of one. */
export function SettingsPage() {
  const { query } = useStore(route);
  const state = useStore(live);
  const asked = useResource<Cluster>(state.cluster === undefined ? 'cluster' : undefined);
  const brokers = (state.cluster ?? asked.data)?.brokers ?? [];
  const shown = query.get('broker') ?? 'default';
  return (
    <>
      <PageHead
        title="Settings"
        badges={
          <Select
            label="Settings of"
            value={shown}
            choices={[
              ['default', 'all brokers: dynamic defaults'],
              ...brokers.map(({ id }) => [String(id), `broker ${id}`] as const),
            ]}
            onChoose={broker => replaceQuery({ broker: broker === 'default' ? undefined : broker })}
          />
        }
      />
      <SettingsOf key={shown} broker={shown} />
    </>
  );
}

function SettingsOf({ broker }: { broker: string }) {
  const path = `brokers/${broker}/configs`;
  const configs = useResource<Configs>(path);
  const isDefault = broker === 'default';
  return (
    <ConfigsTable
      what={isDefault ? 'all brokers' : `broker ${broker}`}
      path={path}
      configs={configs}
      ownSource={isDefault ? 'cluster default' : 'broker'}
    />
  );
}
