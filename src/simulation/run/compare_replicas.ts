import { isInternalTopic } from '../../model/topic_name.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import type { SimulatedFile } from '../simulated_file.ts';
import { logFilesOf } from '../simulated_log_files.ts';
import { batchesIn, type StoredBatch } from '../stored_batches.ts';
import { SECOND_DIRECTORY, type World } from '../world/world.ts';

/**
 * Compares the in-sync replicas of each partition, as they are in the files.
 * @param unrepaired files with a flipped bit in a deleted record
 * @returns the first difference
 */
export function compareReplicas(world: World, unrepaired?: ReadonlySet<SimulatedFile>): string | undefined {
  const { image } = world.controllers[0]!.services!.metadata;
  let difference: string | undefined;
  image.topics.forEachPartition(({ isr }, index, topic) => {
    const policy = image.configs
      .of({ type: ConfigResourceType.TOPIC, name: topic.name })
      .get('cleanup.policy');
    if (
      policy?.includes('compact') === true &&
      !isInternalTopic(topic.name) &&
      world.coverage.exempts('compacted topic')
    )
      return;
    const name = `${topic.name}-${index}`;
    let first: Replica | undefined;
    for (const id of isr) {
      const { disk } = world.node(id);
      const second = `${SECOND_DIRECTORY}/${name}`;
      const files = logFilesOf(disk, disk.namespace.find(second) === undefined ? `/data/${name}` : second);
      const skipped = files.findLastIndex(
        file => unrepaired?.has(file) && world.coverage.exempts('deleted damage'),
      );
      const batches = files.slice(skipped + 1).flatMap(file => [...batchesIn(file.read(0, file.sizeBytes))]);
      const from = isInternalTopic(topic.name) ? firstUncompacted(batches) : 0;
      const replica = {
        id,
        batches: from > 0 && world.coverage.exempts('compacted topic') ? batches.slice(from) : batches,
      };
      if (first === undefined) first = replica;
      else difference ??= compare(name, first, replica);
    }
  });
  return difference;
}

/** The index after the last batch that compaction has changed, or that follows one which it has removed. */
function firstUncompacted(batches: readonly StoredBatch[]): number {
  return (
    1 +
    batches.findLastIndex(
      ({ baseOffset, deleteHorizonMs, lastOffset, recordCount }, at) =>
        deleteHorizonMs !== undefined ||
        recordCount <= lastOffset - baseOffset ||
        (at > 0 && baseOffset > batches[at - 1]!.lastOffset + 1n),
    )
  );
}

interface Replica {
  readonly id: number;
  readonly batches: readonly StoredBatch[];
}

function compare(name: string, left: Replica, right: Replica): string | undefined {
  // One replica may have deleted old records, and another may lack the last ones.
  const start = maximum(left.batches[0]?.baseOffset ?? 0n, right.batches[0]?.baseOffset ?? 0n);
  const end = minimum(left.batches.at(-1)?.baseOffset ?? -1n, right.batches.at(-1)?.baseOffset ?? -1n);
  const within = ({ batches }: Replica) =>
    batches.filter(({ baseOffset }) => baseOffset >= start && baseOffset <= end);
  const [a, b] = [within(left), within(right)];
  for (let at = 0; at < Math.max(a.length, b.length); at++) {
    const [one, other] = [a[at], b[at]];
    if (one !== undefined && other !== undefined) {
      const isSame =
        one.baseOffset === other.baseOffset && one.crc === other.crc && one.leaderEpoch === other.leaderEpoch;
      if (isSame) continue;
    }
    return `${name} differs between nodes ${left.id} and ${right.id}: ${describe(one)} and ${describe(other)}`;
  }
  return undefined;
}

function describe(batch: StoredBatch | undefined): string {
  return batch === undefined
    ? 'nothing'
    : `offset ${batch.baseOffset} of epoch ${batch.leaderEpoch} with checksum ${batch.crc}`;
}

const maximum = (left: bigint, right: bigint) => (left > right ? left : right);
const minimum = (left: bigint, right: bigint) => (left < right ? left : right);
