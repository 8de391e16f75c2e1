/* kafka-consumer-groups and kafka-share-groups. */

import { describeGroup } from '../../client/admin/describe_group.ts';
import { listGroups } from '../../client/admin/groups.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { groupDelete } from '../actions/group_delete.ts';
import { groupDescribe } from '../actions/group_describe.ts';
import type { CommandContext } from '../command_context.ts';
import { Misuse } from '../exit_codes.ts';
import { table } from '../output/blocks.ts';
import type { Given, ToolAction } from './given.ts';
import { printLines } from './print_lines.ts';
import { RESET_OPTIONS, resetOffsets } from './reset_offsets.ts';

type Kind = 'consumer' | 'share';
type Listing = Exclude<Awaited<ReturnType<typeof listGroups>>, Failure>[number];

export const groupsTool =
  (kind: Kind): ToolAction =>
  async (context, _args, given) => {
    const action = given.choice('--list', '--describe', '--delete', '--delete-offsets', '--reset-offsets');
    if (failed(action)) return action;
    if (action === '--list') return await list(context, kind, given);
    const foreign =
      action === '--reset-offsets' ? undefined : RESET_OPTIONS.find(option => given.has(option));
    if (foreign !== undefined) return new Misuse(`${foreign} needs --reset-offsets`);
    const topic = given.all('--topic');
    if (action === '--delete-offsets' && (topic.length === 0 || given.all('--group').length !== 1))
      return new Misuse('--delete-offsets needs one --group, and --topic');
    if (action === '--delete' && topic.length > 0)
      return new Misuse('--delete removes whole groups: for the offsets of a topic, use --delete-offsets');
    const names = await namesOf(context, kind, given);
    if (failed(names) || names.length === 0) return failed(names) ? names : undefined;
    if (action === '--describe') return await groupDescribe(context, [names], {});
    if (action === '--reset-offsets')
      return await resetOffsets(context, names, { given, isShare: kind === 'share' });
    return await groupDelete(context, [names], { topic, execute: !given.has('--dry-run') });
  };

async function groupsOf(context: CommandContext, kind: Kind): Promise<Listing[] | Failure> {
  const client = await context.connect();
  if (failed(client)) return client;
  const groups = await listGroups(client);
  if (failed(groups)) return groups;
  // A group that has only committed offsets has no protocol.
  return groups.filter(({ protocolType }) => (protocolType || 'consumer') === kind);
}

async function namesOf(context: CommandContext, kind: Kind, given: Given): Promise<string[] | Failure> {
  const option = given.choice('--group', '--all-groups');
  if (failed(option)) return option;
  if (option === '--group')
    return (await checkKind(context, kind, given.all(option))) ?? [...given.all(option)];
  const groups = await groupsOf(context, kind);
  return failed(groups) ? groups : groups.map(({ groupId }) => groupId);
}

async function checkKind(
  context: CommandContext,
  kind: Kind,
  names: readonly string[],
): Promise<Failure | undefined> {
  const client = await context.connect();
  if (failed(client)) return client;
  for (const name of names) {
    // The action reports a group that can't be described.
    const group = await describeGroup(client, name);
    if (failed(group) || (group.type === 'share') === (kind === 'share')) continue;
    const tool = kind === 'share' ? 'kafka-consumer-groups' : 'kafka-share-groups';
    return new Failure(Errors.GROUP_ID_NOT_FOUND, `"${name}" is a ${group.type} group: use ${tool}`);
  }
  return undefined;
}

async function list(context: CommandContext, kind: Kind, given: Given): ReturnType<ToolAction> {
  const groups = await groupsOf(context, kind);
  if (failed(groups)) return groups;
  const fields = (['type', 'state'] as const).filter(field => given.has(`--${field}`));
  const isWanted = (wanted: string, value: string) =>
    wanted === '' || wanted.split(',').some(each => each.trim().toLowerCase() === value.toLowerCase());
  const rows = groups.filter(group =>
    fields.every(field => isWanted(given.last(`--${field}`)!, group[field])),
  );
  if (fields.length === 0)
    return await printLines(
      context,
      rows.map(({ groupId }) => groupId),
    );
  const columns = [
    { header: 'GROUP', value: (row: Listing) => row.groupId },
    ...fields.map(field => ({ header: field.toUpperCase(), value: (row: Listing) => row[field] })),
  ];
  await context.output.show(rows, table(columns, rows, { empty: 'There are no such groups.' }));
  return undefined;
}
