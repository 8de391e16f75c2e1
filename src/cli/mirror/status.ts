import { describeMirrors, type MirrorStatus, skippedText } from '../../client/admin/mirrors.ts';
import { failed } from '../../model/failure.ts';
import { type Block, facts, table, text, titled } from '../output/blocks.ts';
import { formatCount, formatRate } from '../output/units.ts';
import type { Action } from '../run_action.ts';

export const mirrorStatus: Action<[name: string | undefined], unknown> = async (context, [name]) => {
  const client = await context.connect();
  if (failed(client)) return client;
  const mirrors = await describeMirrors(client, name);
  if (failed(mirrors)) return mirrors;
  const blocks =
    mirrors.length === 0
      ? [text('There are no mirrors. "odradek mirror create NAME --from HOST:PORT" makes one.')]
      : mirrors.flatMap(blocksOf);
  await context.output.show(name ? mirrors[0] : mirrors, ...blocks);
  return undefined;
};

const seconds = (value: number | null) =>
  value === null ? null : `${value < 10 ? Number(value.toFixed(1)) : formatCount(value)} s`;

function blocksOf(mirror: MirrorStatus): Block[] {
  const { excludePattern, isAtQuota, offsetsAgeSeconds, problems, throttleBytesPerSecond } = mirror;
  const notes = [
    ...(isAtQuota ? ["The source's quota slows the copy down."] : []),
    ...mirror.topics.filter(({ skippedCount }) => skippedCount > 0).map(skippedText),
  ];
  return [
    facts([
      ['Mirror', mirror.name],
      ['State', mirror.state],
      ['Source', `${mirror.source} (cluster ${mirror.sourceClusterId})`],
      [
        'Copies',
        `topics ${mirror.topicPattern}${excludePattern === null ? '' : ` except ${excludePattern}`}, groups ${mirror.groupPattern}${mirror.copiesAcls ? ', ACLs' : ''}`,
      ],
      [
        'Throttle',
        throttleBytesPerSecond === null ? 'off' : `${formatRate(throttleBytesPerSecond)} for each broker`,
      ],
      ['Offsets copied', offsetsAgeSeconds === null ? null : `${seconds(offsetsAgeSeconds)} ago`],
    ]),
    table(
      [
        { header: 'TOPIC', value: topic => topic.name },
        {
          header: 'STATE',
          value: ({ problem, state }, paint) => (problem === null ? state : paint.bad(state)),
        },
        { header: 'PARTITIONS', value: topic => topic.partitionCount, isRight: true },
        {
          header: 'LAG',
          value: ({ lagRecords }) => (lagRecords === null ? null : formatCount(lagRecords)),
          isRight: true,
        },
        { header: 'BEHIND', value: topic => seconds(topic.lagSeconds), isRight: true },
        { header: 'PROBLEM', value: topic => topic.problem, isOptional: true, hasSentences: true },
      ],
      mirror.topics,
      { empty: 'The mirror has no topics.' },
    ),
    ...Object.entries({ Problems: problems, Notes: notes })
      .filter(([, lines]) => lines.length > 0)
      .map(([title, lines]) => titled(title, text(lines.map(line => `- ${line}`).join('\n')))),
  ];
}
