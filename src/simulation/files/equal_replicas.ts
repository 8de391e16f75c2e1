import { orThrow } from '../../model/failure.ts';
import { MAX_RECORD_BYTES } from '../../model/limits.ts';
import { readRecords } from '../../records/read_records.ts';
import { splitBatches } from '../../records/split_batches.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import { logFilesOf } from '../simulated_log_files.ts';
import { batchesIn } from '../stored_batches.ts';
import type { WorldNode } from '../world/world_node.ts';
import { firstOf, type SampleCluster } from './sample_cluster.ts';
import { isCompacted } from './sample_reader.ts';

/** Compares the files of all replicas, and the metadata that their brokers have of them. @returns the first difference */
export function findDifference(cluster: SampleCluster, topics = cluster.topicNames): string | undefined {
  const { brokers } = cluster.world;
  return firstOf(topics, topic => {
    const logs = brokers.flatMap(node => cluster.replicaAt(node, topic)?.log ?? []);
    if (logs.length < brokers.length) return `a replica of ${topic} is offline`;
    // Replicas leave records to the tier at different times.
    const from = logs.map(log => log.localLogStartOffset).reduce((a, b) => (a > b ? a : b));
    const contents = brokers.map((node, at) => [
      metadataOf(node, topic),
      `the start ${logs[at]!.logStartOffset}`,
      ...contentOf(node, logs[at]!.directory, { from, byKey: isCompacted(cluster, topic) }),
    ]);
    const expected = contents.at(-1)!;
    return firstOf(contents.entries(), ([index, content]) => {
      const at = [...expected, undefined].findIndex((each, place) => each !== content[place]);
      if (at < 0) return undefined;
      const [one, other] = [brokers[index]!, brokers.at(-1)!].map(node => cluster.nameOf(node));
      return `${topic} has ${content[at] ?? 'nothing'} at ${one}, but ${expected[at] ?? 'nothing'} at ${other}`;
    });
  });
}

function metadataOf({ services }: WorldNode, name: string): string {
  const { configs, topics } = services!.metadata.image;
  const { id, partitions } = topics.byName(name) ?? {};
  const settings = [...configs.of({ type: ConfigResourceType.TOPIC, name })].sort();
  const plain = (_: string, value: unknown) => (typeof value === 'bigint' ? String(value) : value);
  return `the metadata ${JSON.stringify([id, partitions, settings], plain)}`;
}

/** The batches from an offset on. Replicas compact at different times, so those of a table count by the last values. */
function contentOf(
  { disk }: WorldNode,
  directory: string,
  { from, byKey }: { readonly from: bigint; readonly byKey: boolean },
): string[] {
  const content: string[] = [];
  const table = new Map<string, string | undefined>();
  for (const file of logFilesOf(disk, directory)) {
    const bytes = file.read(0, file.sizeBytes);
    const batches = [...batchesIn(bytes)];
    const restBytes = batches.reduce((rest, { sizeBytes }) => rest - sizeBytes, bytes.length);
    const kept = batches.filter(({ lastOffset }) => lastOffset >= from);
    const damaged = kept.find(({ isIntact }) => !isIntact);
    if (damaged !== undefined) return [`a damaged batch at ${damaged.baseOffset}`];
    if (restBytes > 0 && (byKey || kept.length > 0)) return [`${restBytes} bytes that are no batch`];
    if (!byKey)
      content.push(
        ...kept.map(each => `batch ${each.baseOffset} (epoch ${each.leaderEpoch}, crc ${each.crc})`),
      );
    for (const batch of byKey ? splitBatches(bytes).batches : []) {
      for (const { key, offset, value } of orThrow(readRecords(batch, MAX_RECORD_BYTES))) {
        const text = `the last value of a key at ${offset} (epoch ${batch.partitionLeaderEpoch})`;
        table.set(Buffer.from(key!).toString('hex'), value === null ? undefined : text);
      }
    }
  }
  return byKey ? [...table.keys()].sort().flatMap(key => table.get(key) ?? []) : content;
}
