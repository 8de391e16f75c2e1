import type { Mirror, Mirrors, MirrorTopic } from '../../api/mirrors.ts';
import { Badge } from '../components/badge.tsx';
import { Action } from '../components/button.tsx';
import { Name } from '../components/name.tsx';
import { Card, Empty, Figure, Loaded, Note } from '../components/states.tsx';
import { type Column, Table } from '../components/table.tsx';
import { formatByteRate, formatCount } from '../format/numbers.ts';
import { formatDuration } from '../format/times.ts';
import { PageHead } from '../shell/page_head.tsx';
import { problemOf, send } from '../state/api_client.ts';
import { useResource } from '../state/resource.ts';
import { linkTo } from '../state/route.ts';
import { type Tone, toast } from '../state/toasts.ts';

const MAX_TOPIC_PROBLEMS = 5;
const TONES: Readonly<Record<string, Tone>> = {
  mirroring: 'good',
  paused: 'warn',
  interrupted: 'warn',
  stopped: 'bad',
};

const duration = (seconds: number | null) => (seconds === null ? '–' : formatDuration(1000 * seconds));

const COLUMNS: readonly Column<MirrorTopic>[] = [
  {
    key: 'topic',
    title: 'Topic',
    least: 200,
    cell: ({ name }) => (
      <a href={linkTo(['topics', name])}>
        <Name text={name} />
      </a>
    ),
  },
  {
    key: 'state',
    title: 'State',
    width: '130px',
    cell: ({ problem, state }) => (
      <Badge tone={TONES[state]} title={problem ?? ''}>
        {state}
      </Badge>
    ),
  },
  {
    key: 'partitions',
    title: 'Partitions',
    width: '110px',
    isNumber: true,
    isWide: true,
    cell: topic => topic.partitionCount,
  },
  { key: 'lag', title: 'Lag', width: '100px', isNumber: true, cell: topic => formatCount(topic.lagRecords) },
  {
    key: 'behind',
    title: 'Behind',
    width: '120px',
    isNumber: true,
    isWide: true,
    cell: topic => duration(topic.lagSeconds),
  },
];

export function MirrorsPage() {
  const mirrors = useResource<Mirrors>('mirrors', { everyMs: 3000 });
  return (
    <>
      <PageHead title="Mirrors" />
      <Loaded of={mirrors} what="the mirrors">
        {({ items }) => (
          <div class="stack">
            {items.map(mirror => (
              <MirrorCards key={mirror.name} mirror={mirror} onChange={mirrors.reload} />
            ))}
            {items.length === 0 && (
              <Card>
                <Empty title="No mirrors">
                  <p>
                    A mirror copies another cluster with its offsets, for a migration from Kafka or for a
                    standby.
                  </p>
                  <code>{'odradek mirror create NAME --from HOST:PORT'}</code>
                </Empty>
              </Card>
            )}
          </div>
        )}
      </Loaded>
    </>
  );
}

function MirrorCards({ mirror, onChange }: { readonly mirror: Mirror; onChange(): void }) {
  const { name, state, throttleBytesPerSecond, topics } = mirror;
  const verb = state === 'paused' ? 'Resume' : 'Pause';
  const change = () =>
    send('POST', `mirrors/${name}/${verb.toLowerCase()}`, {}).then(onChange, error =>
      toast('bad', problemOf(error)),
    );
  const ofTopics = topics
    .filter(({ problem }) => problem !== null)
    .map(topic => `${topic.name}: ${topic.problem}`);
  return (
    <>
      <Card
        title={`${name}, from ${mirror.source}`}
        actions={
          state !== 'switched' && (
            <Action needs="admin" isSmall onClick={change}>
              {verb}
            </Action>
          )
        }
      >
        <dl class="figures">
          <Figure name="State">{state}</Figure>
          <Figure name="Lag">{formatCount(mirror.lagRecords)}</Figure>
          <Figure name="Behind">{duration(mirror.lagSeconds)}</Figure>
          <Figure name="Age of group offsets">{duration(mirror.offsetsAgeSeconds)}</Figure>
          <Figure name="Throttle per broker">
            {throttleBytesPerSecond === null ? 'off' : formatByteRate(throttleBytesPerSecond)}
          </Figure>
        </dl>
      </Card>
      {[...mirror.problems, ...ofTopics.slice(0, MAX_TOPIC_PROBLEMS)].map(problem => (
        <Note key={problem} tone="warn">
          {problem}
        </Note>
      ))}
      {topics.length > 0 && (
        <Card isFlush>
          <Table label={`Topics of ${name}`} columns={COLUMNS} count={topics.length} row={at => topics[at]} />
        </Card>
      )}
    </>
  );
}
