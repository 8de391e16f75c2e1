import type { ClusterClient } from '../../client/cluster_client.ts';
import { type ConsumedRecord, Consumer } from '../../client/consumer/consumer.ts';
import type { IsolationLevel } from '../../client/list_offsets.ts';
import { recordSizeBytes } from '../../client/producer/producer_batch.ts';
import { partitionKey, type TopicPartition } from '../../client/topic_partition.ts';
import { grouped } from '../../model/counted.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';
import { MAX_RECORD_BYTES } from '../../model/limits.ts';
import { Deadline } from '../../model/tasks/deadline.ts';
import { findBounds } from '../cluster/resolve_positions.ts';
import { formatSize } from '../output/units.ts';
import { checkFound, checkSettled, checkStart, type OffsetRange, type SkipPlan } from './skip_plan.ts';

/** The records of one skip are held in memory. */
const MAX_SKIPPED_RECORDS = 10_000;
export const MAX_SKIPPED_BYTES = MAX_RECORD_BYTES;
const POLL_MS = 100;

interface SkipRequest extends Pick<SkipPlan, 'committed' | 'groupId' | 'target'> {
  /** By default, the group's next record. */
  readonly range: OffsetRange | undefined;
}

/** Reads the records that a group would miss. The plan has none if the group is past the range. */
export async function readPlan(client: ClusterClient, request: SkipRequest): Promise<SkipPlan | Failure> {
  const { committed, groupId, range: named, target } = request;
  const stable = await findBounds(client, [target], 'read_committed');
  if (failed(stable)) return stable;
  const whole = await findBounds(client, [target]);
  if (failed(whole)) return whole;
  const ends = { lastStableOffset: stable[0]!.latest, highWatermark: whole[0]!.latest };
  const logStart = whole[0]!.earliest;
  const known = { groupId, target, committed, logStart };
  if (named !== undefined && committed > named.last) return { ...known, range: named, records: [] };
  const from = committed > logStart ? committed : logStart;
  const unsettled = checkSettled(target, named?.last ?? from, ends);
  if (unsettled !== undefined) return unsettled;

  const read = (isolationLevel: IsolationLevel, end: bigint, most?: number) =>
    readRecords(client, target, { isolationLevel, from, end, most });
  const settled = await read('read_committed', ends.lastStableOffset, 1);
  if (failed(settled)) return settled;
  const next = settled[0]?.offset;
  const found =
    named === undefined && next === undefined
      ? await read('read_uncommitted', ends.lastStableOffset, 1)
      : settled;
  if (failed(found)) return found;
  const first = found[0]?.offset ?? from;
  const range = named ?? { first, last: first };
  const early = checkStart({ ...known, range }, next);
  if (early !== undefined) return early;

  const all = await read('read_uncommitted', range.last + 1n);
  if (failed(all)) return all;
  const unaborted = await read('read_committed', range.last + 1n);
  if (failed(unaborted)) return unaborted;
  const offsets = new Set(unaborted.map(({ offset }) => offset));
  const records = all.map(record => ({ ...record, isAborted: !offsets.has(record.offset) }));
  const plan = { ...known, range, records };
  return checkFound(plan, next) ?? plan;
}

interface Reading {
  readonly isolationLevel: IsolationLevel;
  readonly from: Offset;
  /** The first offset that is not wanted. */
  readonly end: bigint;
  /** Ends the reading after this number of records. */
  readonly most: number | undefined;
}

async function readRecords(
  client: ClusterClient,
  target: TopicPartition,
  { end, from, isolationLevel, most }: Reading,
): Promise<ConsumedRecord[] | Failure> {
  const name = partitionKey(target);
  const deadline = new Deadline(client.ports.clock, client.timeouts.apiTimeoutMs);
  const consumer = new Consumer(client, { isolationLevel, offsetReset: 'none', fetchMaxWaitMs: POLL_MS });
  consumer.assign([{ ...target, start: { offset: from } }]);
  const records: ConsumedRecord[] = [];
  let sizeBytes = 0;
  try {
    while (consumer.position(target)! < end && records.length !== most) {
      if (deadline.isOver) {
        const text = `The leader of ${name} did not send the records from offset ${from} in time`;
        return new Failure(Errors.REQUEST_TIMED_OUT, text);
      }
      const polled = await consumer.poll({ timeoutMs: POLL_MS, maxRecords: 1 });
      if (failed(polled)) return polled;
      const [record] = polled;
      if (record === undefined || record.offset >= end) continue;
      sizeBytes += recordSizeBytes(record);
      if (records.length === MAX_SKIPPED_RECORDS || (records.length > 0 && sizeBytes > MAX_SKIPPED_BYTES)) {
        return new Failure(
          Errors.INVALID_REQUEST,
          `One command skips at most ${grouped(MAX_SKIPPED_RECORDS)} records and ${formatSize(MAX_SKIPPED_BYTES)}, and ${name} has more before offset ${end}. Begin with --offset ${from}-${records.at(-1)!.offset}`,
        );
      }
      records.push(record);
    }
    return records;
  } finally {
    consumer.close();
  }
}
