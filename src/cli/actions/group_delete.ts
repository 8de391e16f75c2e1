import type { Outcome } from '../../client/admin/answers.ts';
import { describeGroup } from '../../client/admin/describe_group.ts';
import { deleteShareOffsets, findPositions } from '../../client/admin/group_positions.ts';
import { deleteGroups, deleteOffsets } from '../../client/admin/groups.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import { counted } from '../../model/counted.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { partitionsOf } from '../cluster/find_topics.ts';
import { Misuse } from '../exit_codes.ts';
import type { Action } from '../run_action.ts';
import { reportOutcomes, reportProposal } from './report_outcomes.ts';

interface Options {
  readonly topic: readonly string[];
  readonly execute?: boolean;
}

export const groupDelete: Action<[names: string[]], Options> = async (context, [names], options) => {
  const { execute = false, topic } = options;
  if (topic.length > 0 && names.length > 1) return new Misuse('-t can only be used with one group');
  const client = await context.connect();
  if (failed(client)) return client;
  const outcomes =
    topic.length > 0
      ? await ofTopics(client, names[0]!, { topics: topic, execute })
      : execute
        ? await deleteGroups(client, names)
        : await Promise.all(names.map(name => preview(client, name)));
  if (failed(outcomes)) return outcomes;
  const noun = topic.length > 0 ? 'partition' : 'group';
  if (execute) return await reportOutcomes(context, outcomes, { noun, done: 'deleted' });
  const nothingYet = 'Nothing was deleted yet';
  return await reportProposal(context, outcomes, { noun, done: 'would be deleted', nothingYet });
};

/** Checks whether the group can be deleted. */
async function preview(client: ClusterClient, name: string): Promise<Outcome> {
  const group = await describeGroup(client, name);
  if (failed(group)) return { name, failure: group };
  const count = group.members.length;
  const text = `The group "${name}" has ${counted(count, 'member')}`;
  return { name, failure: count === 0 ? undefined : new Failure(Errors.NON_EMPTY_GROUP, text) };
}

async function ofTopics(
  client: ClusterClient,
  groupId: string,
  { execute, topics }: { readonly topics: readonly string[]; readonly execute: boolean },
): Promise<Outcome[] | Failure> {
  const partitions = await partitionsOf(client, topics);
  if (failed(partitions)) return partitions;
  const found = await findPositions(client, groupId);
  if (failed(found)) return found;
  const present = partitions.filter(target => found.positions.has(partitionKey(target)));
  const isShare = found.group?.type === 'share';
  if (isShare && topics.some(text => text.includes(':'))) {
    return new Misuse('A share group forgets whole topics only: leave the partitions out of -t');
  }
  if (execute) {
    if (present.length === 0) return [];
    return await (isShare ? deleteShareOffsets : deleteOffsets)(client, groupId, present);
  }
  return present.map(target => ({ name: partitionKey(target), failure: undefined }));
}
