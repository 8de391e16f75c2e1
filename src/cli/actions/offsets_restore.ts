import { counted } from '../../model/counted.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { GROUP_OFFSETS_TOPIC, UNDELETED_OFFSETS_TOPIC } from '../../model/topic_name.ts';
import type { OffsetResult, UndeletedOffset, UndeletedOffsets } from '../cluster/undelete_offsets.ts';
import type { CommandContext } from '../command_context.ts';
import { table, text } from '../output/blocks.ts';
import { formatTime } from '../output/units.ts';

const RESULTS: Readonly<Record<OffsetResult, (offset: UndeletedOffset) => string>> = {
  restored: () => 'restored',
  'has an offset': ({ presentOffset }) => `the group keeps its offset ${presentOffset}`,
  'topic is gone': () => 'the topic was deleted, or has another id',
  'topic id unknown': () => 'the offset was stored without the id of its topic',
  'has members': () => 'the group has members',
  failed: ({ error }) => `failed: ${error}`,
};

/** Shows the outcome of `topic restore __consumer_offsets`. @returns a failure if another run can restore more */
export async function showUndeletedOffsets(
  context: CommandContext,
  { leftover, offsets, undeleted }: UndeletedOffsets,
): Promise<Failure | undefined> {
  const having = (result: OffsetResult) => offsets.filter(each => each.result === result);
  const groupsOf = (some: readonly UndeletedOffset[]) =>
    counted(new Set(some.map(({ group }) => group)).size, 'group');
  const restored = having('restored');
  const others = offsets.filter(each => each.result !== 'restored' && each.presentOffset !== each.offset);
  const block = table(
    [
      { header: 'GROUP', value: row => row.group },
      { header: 'TOPIC', value: row => row.topic },
      { header: 'PARTITION', value: row => row.partition, isRight: true },
      { header: 'DELETED OFFSET', value: row => row.offset, isRight: true },
      { header: 'NOT RESTORED BECAUSE', value: row => RESULTS[row.result](row) },
    ],
    others,
    { empty: 'No other offset is missing.' },
  );
  const source =
    undeleted === undefined
      ? `from ${UNDELETED_OFFSETS_TOPIC}, which an earlier run has left`
      : `deleted at ${formatTime(undeleted.item.deletedMs)}`;
  await context.output.show(
    { topic: GROUP_OFFSETS_TOPIC, offsets },
    text(`Restored ${counted(restored.length, 'offset')} of ${groupsOf(restored)}, ${source}.`),
    block,
  );
  const partitions = undeleted?.partitions ?? [];
  const incomplete = partitions.filter(({ problem }) => problem !== null).length;
  if (incomplete > 0)
    context.note(
      `The trash lacked records of ${counted(incomplete, 'partition')}, so offsets may be old or missing.`,
    );
  if (partitions.some(({ abortedTransactions }) => abortedTransactions > 0))
    context.note('Offsets in transactions that were still open at the deletion are left out.');
  if (others.some(({ offset, presentOffset }) => presentOffset !== undefined && presentOffset > offset))
    context.note(
      'A group that is past its deleted offset may have skipped records: "odradek group seek NAME" sets it back.',
    );
  if (undeleted !== undefined && undeleted.otherItems > 0)
    context.note(
      `The trash has ${counted(undeleted.otherItems, 'more item')} of ${undeleted.item.topic}: see "odradek topic trash".`,
    );
  if (leftover !== undefined)
    context.note(`${UNDELETED_OFFSETS_TOPIC} is no longer needed. ${leftover.message}`);
  const [inUse, refused] = [having('has members'), having('failed')];
  if (inUse.length > 0) {
    return new Failure(
      Errors.NON_EMPTY_GROUP,
      `Offsets of ${groupsOf(inUse)} with members were not restored: stop the consumers, and repeat the command`,
    );
  }
  if (refused.length === 0) return undefined;
  return new Failure(
    Errors.UNKNOWN_SERVER_ERROR,
    `Offsets of ${groupsOf(refused)} were not restored: remove the cause, and repeat the command`,
  );
}
