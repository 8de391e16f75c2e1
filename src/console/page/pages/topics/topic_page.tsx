import { useState } from 'preact/hooks';
import type { Configs } from '../../../api/common.ts';
import type { History } from '../../../api/history.ts';
import type { TopicDetails } from '../../../api/topics.ts';
import { Badge } from '../../components/badge.tsx';
import { Action } from '../../components/button.tsx';
import { Chart } from '../../components/chart.tsx';
import { ConfigsTable } from '../../components/configs_table.tsx';
import { Card, Empty, Figure, Loaded } from '../../components/states.tsx';
import { Tabs } from '../../components/tabs.tsx';
import { formatByteRate, formatBytes, formatCount, formatRate } from '../../format/numbers.ts';
import { PageHead } from '../../shell/page_head.tsx';
import { useResource } from '../../state/resource.ts';
import { linkTo, replaceQuery, route } from '../../state/route.ts';
import { useStore } from '../../state/store.ts';
import { TopicGroups } from '../groups/topic_groups.tsx';
import { MessagesTab } from '../messages/messages_tab.tsx';
import { PartitionsTable } from './partitions_table.tsx';
import { type TopicAction, TopicActionDialog } from './topic_actions.tsx';
import { MoveActions, MoveProgress } from './topic_moves.tsx';
import { TopicState } from './topics_page.tsx';

const TABS = [
  ['partitions', 'Partitions'],
  ['messages', 'Messages'],
  ['settings', 'Settings'],
  ['groups', 'Groups'],
] as const;

export function TopicPage({ name }: { name: string }) {
  const { query } = useStore(route);
  const [action, setAction] = useState<TopicAction | undefined>(undefined);
  const topic = useResource<TopicDetails>(`topics/${encodeURIComponent(name)}`, {
    everyMs: 5000,
    on: ['leaders', 'isr', 'topics', 'broker'],
  });
  const shown = query.get('tab') ?? 'partitions';
  return (
    <>
      <PageHead
        title={name}
        crumbs={<a href={linkTo(['topics'])}>Topics</a>}
        badges={
          topic.data !== undefined && (
            <>
              <TopicState topic={topic.data} />
              {topic.data.isInternal && <Badge isPlain>internal</Badge>}
            </>
          )
        }
        actions={
          topic.data !== undefined && (
            <>
              <Action needs="admin" icon="plus" onClick={() => setAction('add partitions')}>
                Add partitions
              </Action>
              <Action needs="admin" onClick={() => setAction('trim')}>
                Delete records
              </Action>
              <Action needs="admin" tone="danger" icon="trash" onClick={() => setAction('delete')}>
                Delete
              </Action>
            </>
          )
        }
      />
      {topic.status === 404 ? (
        <Empty title={`There is no topic ${name}`}>
          <p>
            It may have been deleted. <a href={linkTo(['topics'])}>See all topics</a>.
          </p>
        </Empty>
      ) : (
        <Loaded of={topic} what={`the topic ${name}`}>
          {data => (
            <>
              <Tabs label="Topic" tabs={TABS} shown={shown} onShow={tab => replaceQuery({ tab })}>
                <TabContent tab={shown} topic={data} onChange={topic.reload} />
              </Tabs>
              {action !== undefined && (
                <TopicActionDialog
                  action={action}
                  topic={data}
                  onDone={topic.reload}
                  onClose={() => setAction(undefined)}
                />
              )}
            </>
          )}
        </Loaded>
      )}
    </>
  );
}

interface TabProps {
  readonly topic: TopicDetails;
  /** Loads the topic again. */
  onChange(): void;
}

function TabContent({ tab, topic, onChange }: TabProps & { readonly tab: string }) {
  switch (tab) {
    case 'messages':
      return <MessagesTab topic={topic} />;
    case 'settings':
      return <SettingsTab name={topic.name} />;
    case 'groups':
      return <TopicGroups topic={topic.name} />;
    default:
      return <PartitionsTab topic={topic} onChange={onChange} />;
  }
}

function PartitionsTab({ topic, onChange }: TabProps) {
  const { rates } = topic;
  const history = useResource<History>('history', { query: { topic: topic.name }, everyMs: 10_000 });
  const traffic = history.data?.topics.find(({ name }) => name === topic.name);
  return (
    <div class="stack">
      <div class="grid">
        <Card title="Summary" size={traffic === undefined ? 'two-thirds' : 'half'}>
          <dl class="figures">
            <Figure name="Partitions">{formatCount(topic.partitions)}</Figure>
            <Figure name="Replication factor">
              {topic.replicationFactor} <small>min ISR {topic.minInsyncReplicas}</small>
            </Figure>
            <Figure name="Size, all replicas">{formatBytes(topic.sizeBytes)}</Figure>
            {topic.remoteBytes !== undefined && (
              <Figure name="Size, remote">{formatBytes(topic.remoteBytes)}</Figure>
            )}
            <Figure name="Records in">{formatRate(rates?.messagesInPerSecond)}</Figure>
            <Figure name="Bytes in">{formatByteRate(rates?.bytesInPerSecond)}</Figure>
            <Figure name="Bytes out">{formatByteRate(rates?.bytesOutPerSecond)}</Figure>
          </dl>
        </Card>
        {history.data !== undefined && traffic !== undefined && (
          <Card title="Traffic" size="half">
            <Chart
              label="Bytes per second over the last hour"
              timesMs={history.data.timesMs}
              height={112}
              isBinary
              series={[
                { label: 'in', values: traffic.bytesIn },
                { label: 'out', values: traffic.bytesOut },
              ]}
              format={formatByteRate}
            />
          </Card>
        )}
      </div>
      <MoveProgress topic={topic} onDone={onChange} />
      <Card title="Partitions" isFlush actions={<MoveActions topic={topic} onDone={onChange} />}>
        <PartitionsTable topic={topic} />
      </Card>
    </div>
  );
}

function SettingsTab({ name }: { name: string }) {
  const path = `topics/${encodeURIComponent(name)}/configs`;
  const configs = useResource<Configs>(path, { on: ['topics'] });
  return <ConfigsTable what={`the topic ${name}`} path={path} configs={configs} ownSource="topic" />;
}
