/* `--reset-offsets` of kafka-consumer-groups. */

import { within } from '../../client/log_bounds.ts';
import { partitionKey, type TopicPartition } from '../../client/topic_partition.ts';
import { csvCell } from '../../model/csv_cell.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { type Goal, parseGoal, type Seek, seekGroup } from '../actions/group_seek.ts';
import type { CommandContext } from '../command_context.ts';
import { ExitCode, Misuse } from '../exit_codes.ts';
import { readText } from '../input/input_files.ts';
import type { Given, ToolAction } from './given.ts';
import { printLines } from './print_lines.ts';
import { topicOptions } from './tool_input.ts';

const GOALS = [
  '--to-earliest',
  '--to-latest',
  '--to-current',
  '--to-offset',
  '--shift-by',
  '--to-datetime',
  '--by-duration',
  '--from-file',
] as const;

export const RESET_OPTIONS: readonly string[] = [...GOALS, '--all-topics', '--export'];

/** The durations of ISO 8601 that Java reads, such as PT1H30M. */
const DURATION = /^P(?=.*\d)(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/i;
const DURATION_UNITS_MS = [86_400_000, 3_600_000, 60_000, 1_000];

/**
 * The rows of a file of offsets, also as a spreadsheet saves them. A row is read from its end, since a group's name can hold any
 * separator, and `--export` quotes only commas.
 */
const OFFSET_ROWS = [',', ';', '\t'].map(separator => {
  const cells = ['[\\w.-]+', '\\d{1,9}', '\\d{1,18}'].map(cell => `(${cell}|"${cell}")`);
  return new RegExp(`^(?:(.*)${separator} *)?${cells.join(`${separator} *`)}$`);
});
const unquoted = (cell: string) =>
  cell.replace(/^"(.*)"$/, (_, inner: string) => inner.replaceAll('""', '"'));

/** The partitions of a group and their new offsets; undefined leaves the group as it is. */
type Plan = (groupId: string) => Pick<Seek, 'find' | 'topic'> | undefined;

export async function resetOffsets(
  context: CommandContext,
  names: readonly string[],
  { given, isShare }: { readonly given: Given; readonly isShare: boolean },
): ReturnType<ToolAction> {
  const execute = given.has('--execute');
  if (execute && given.has('--dry-run')) return new Misuse('Use either --execute or --dry-run');
  const plan = readPlan(given, names);
  if (failed(plan)) return plan;
  const client = await context.connect();
  if (failed(client)) return client;
  let code: ExitCode = ExitCode.ok;
  for (const groupId of names) {
    const planned = plan(groupId);
    if (planned === undefined) {
      context.note(`The file has no offsets of the group "${groupId}", which stays where it is.`);
      continue;
    }
    const prefix = given.all('--group').length === 1 ? '' : `${csvCell(groupId)},`;
    const print: Seek['print'] = moves =>
      printLines(
        context,
        moves.map(({ offset, partition, topic }) => `${prefix}${topic},${partition},${offset}`),
      );
    if (names.length > 1 && !given.has('--export')) await printLines(context, [`Group ${groupId}`]);
    const result = await seekGroup(context, client, {
      groupId,
      execute,
      isShare,
      ...planned,
      ...(given.has('--export') && { print }),
    });
    if (failed(result) && names.length === 1) return result;
    if (failed(result)) context.note(`odradek: ${result.message}`);
    if (result !== undefined) code = ExitCode.failed;
  }
  return code;
}

function readPlan(given: Given, names: readonly string[]): Plan | Misuse {
  const option = given.choice(...GOALS);
  if (failed(option)) return option;
  const text = given.last(option)!;
  if (option === '--from-file') return planInFile(text, names);
  const scope = given.choice('--topic', '--all-topics');
  if (failed(scope)) return scope;
  const find = goalOf(option, text);
  return failed(find) ? find : () => ({ find, topic: given.all('--topic') });
}

function goalOf(option: Exclude<(typeof GOALS)[number], '--from-file'>, text: string): Goal | Misuse {
  const wrong = (allowed: string) => new Misuse(`${option} is "${text}", but must be ${allowed}`);
  switch (option) {
    case '--to-earliest':
      return parseGoal({ to: 'start' });
    case '--to-latest':
      return parseGoal({ to: 'end' });
    case '--to-offset':
      return /^\d+$/.test(text) ? parseGoal({ to: text }) : wrong('an offset');
    case '--to-datetime':
      return /^\d{4}-\d\d-\d\dT/.test(text)
        ? parseGoal({ to: `@${text.replace(/(?<=T.*[+-]\d\d)$/, ':00')}` })
        : wrong('a time such as 2024-01-31T12:00:00.000');
    case '--by-duration': {
      const counts = DURATION.exec(text)?.slice(1);
      const ms = counts?.reduce((sum, count, at) => sum + Number(count ?? 0) * DURATION_UNITS_MS[at]!, 0);
      return ms === undefined
        ? wrong('a duration such as PT1H30M')
        : parseGoal({ to: `@-${Math.round(ms)}ms` });
    }
    case '--to-current':
      return async (_, { before, bounds }) =>
        bounds.map(each => before.get(partitionKey(each))?.offset ?? each.latest);
    case '--shift-by': {
      const shift = /^[+-]?\d{1,18}$/.test(text) ? parseGoal({ by: text }) : wrong('a number of records');
      if (failed(shift)) return shift;
      return async (client, known) => {
        const lacking = known.bounds.map(partitionKey).find(key => !known.before.has(key));
        if (lacking === undefined) return await shift(client, known);
        return new Failure(
          Errors.INVALID_REQUEST,
          `The group has no offset of ${lacking} that could be shifted`,
        );
      };
    }
  }
}

/** Reads what `--export` prints: `topic,partition,offset`, with the group in front if there may be several. */
function planInFile(file: string, names: readonly string[]): Plan | Misuse {
  const text = readText(file);
  if (failed(text)) return text;
  const rows: (TopicPartition & { group: string; offset: bigint; at: number })[] = [];
  const malformed = (at: number) =>
    new Misuse(`Line ${at + 1} of ${file} is not ${names.length > 1 ? 'GROUP,' : ''}TOPIC,PARTITION,OFFSET`);
  let omitsGroup = false;
  for (const [at, line] of text.split(/\r\n|[\r\n]/).entries()) {
    if (/^[\s,;]*$/.test(line)) continue;
    const match = OFFSET_ROWS.map(row => row.exec(line.trim())).find(Boolean);
    const [cell, topic, partition, offset] = match?.slice(1).map(each => each && unquoted(each)) ?? [];
    if (topic === undefined || cell === '' || (cell === undefined && names.length > 1)) return malformed(at);
    omitsGroup ||= cell === undefined;
    const group = cell ?? names[0]!;
    rows.push({ group, topic, partition: asPartitionIndex(Number(partition)), offset: BigInt(offset!), at });
  }
  // An offset such as 1,234 shifts the cells, so that the row looks like another group's.
  const stray = rows.find(
    ({ group, topic }) =>
      !names.includes(group) && (omitsGroup || (/[,;\t]/.test(group) && /^\d+$/.test(topic))),
  );
  if (stray) return malformed(stray.at);
  if (!rows.some(({ group }) => names.includes(group)))
    return new Misuse(`${file} has no offsets of these groups`);
  return groupId => {
    const own = rows.filter(({ group }) => group === groupId);
    const offsets = new Map(own.map(row => [partitionKey(row), row.offset]));
    const find: Goal = async (_, { bounds }) =>
      bounds.map(each => within(offsets.get(partitionKey(each))!, each));
    return own.length === 0 ? undefined : { find, topic: topicOptions(own) };
  };
}
