import { byGroup } from '../../admin/group_misses.ts';
import { listGroups } from '../../client/admin/groups.ts';
import { failed } from '../../model/failure.ts';
import { describeWithLag } from '../cluster/group_with_lag.ts';
import { noteMisses } from '../cluster/miss_notes.ts';
import { text } from '../output/blocks.ts';
import { groupBlocks } from '../output/group_blocks.ts';
import type { Action } from '../run_action.ts';

export const groupDescribe: Action<[names: string[]], object> = async (context, [names]) => {
  const client = await context.connect();
  if (failed(client)) return client;
  const groups = names.length === 0 ? await listGroups(client) : names.map(groupId => ({ groupId }));
  if (failed(groups)) return groups;
  const described = [];
  for (const { groupId: name } of groups) {
    const one = await describeWithLag(client, name);
    if (failed(one)) return one;
    described.push(one);
  }
  const blocks = described.length === 0 ? [text('There are no groups.')] : described.flatMap(groupBlocks);
  await context.output.show(described, ...blocks);
  for (const { groupId: group, partitions } of described)
    noteMisses(
      context,
      byGroup(partitions.map(({ miss, partition, topic }) => ({ group, topic, partition, miss }))),
    );
  return undefined;
};
