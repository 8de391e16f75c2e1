import { describeConfigs } from '../../client/admin/configs.ts';
import { readShareStarts } from '../../client/admin/group_positions.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import { listed } from '../../model/counted.ts';
import { failed } from '../../model/failure.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import { GROUP_SETTINGS } from '../../settings/tables/group.ts';
import { topicMatcherOf } from '../name_pattern.ts';
import type { SyncRound } from './sync_topics.ts';

const RESET = 'share.auto.offset.reset';

/** Reads a share group's start offsets at the source. @param warnings gets the reasons why it might skip records here */
export async function readShareGroup(
  { mirror, parts, source }: SyncRound,
  groupId: string,
  warnings: string[],
) {
  const [starts, configs] = await Promise.all([
    readShareStarts(source, groupId),
    describeConfigs(source, [{ type: 'group', name: groupId }], { keys: [RESET] }),
  ]);
  if (failed(starts)) return starts;
  const isCopied = topicMatcherOf(mirror);
  const unknown = starts.unknown.filter(({ topic }) => isCopied(topic)).map(partitionKey);
  if (unknown.length > 0)
    warnings.push(
      `The source tells no start offset of the share group ${groupId} in ${listed(unknown, 10)}. Check it here before the group starts.`,
    );
  const [entries] = failed(configs) ? [] : configs;
  const there = failed(entries) ? undefined : entries?.find(({ name }) => name === RESET)?.value;
  const { defaultText } = GROUP_SETTINGS[RESET];
  const here = parts.image().configs.of({ type: ConfigResourceType.GROUP, name: groupId }).get(RESET);
  if (there && there !== defaultText && there !== here)
    warnings.push(
      `The share group ${groupId} would skip the records of partitions that it has not begun: set ${RESET}=${there} for it in this cluster too.`,
    );
  return starts.positions;
}
