import type { PartitionLog } from '../../log/partition_log.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';
import type { Partition } from '../../replica/partition.ts';

interface Place {
  readonly partition: Partition;
  readonly log: PartitionLog;
  readonly nowMs: number;
}

/** The offset at which a share group begins to read, as `share.auto.offset.reset` says. */
export async function startOffsetOf(
  reset: string,
  { partition, log, nowMs }: Place,
): Promise<Offset | Failure> {
  if (reset === 'earliest') return log.logStartOffset;
  await partition.awaitAcknowledged();
  const [, duration] = reset.split(':');
  const found =
    duration === undefined
      ? undefined
      : await log.reads.offsetForTimestamp(BigInt(nowMs - durationMs(duration)));
  if (failed(found)) return found;
  // A new leader does not know yet how far its predecessor had committed.
  const failure = await new Promise<Failure | undefined>(resolve =>
    partition.whenCommitted(partition.leadership?.epochStartOffset ?? log.highWatermark, resolve),
  );
  if (failure !== undefined) return failure;
  return found !== undefined && found.offset < log.highWatermark ? found.offset : log.highWatermark;
}

/** The milliseconds of a duration such as P1DT12H. The settings allow no others. */
function durationMs(duration: string): number {
  const numbers = /^P(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:([\d.]+)S)?)?$/i.exec(duration) ?? [];
  const [days, hours, minutes, seconds] = numbers.slice(1).map(number => Number(number ?? 0));
  return Math.round((((days! * 24 + hours!) * 60 + minutes!) * 60 + seconds!) * 1000);
}
