import { LATEST_TIMESTAMP } from '../../messages/02_list_offsets.ts';
import { failed } from '../../model/failure.ts';
import type { NodeId } from '../../model/ids.ts';
import { askOffsets } from '../../peers/partition_reads.ts';
import type { Endpoint, PeerSender } from '../../peers/peer_sender.ts';

/** Partition indexes by the name of their topic. */
export type AskedPartitions = ReadonlyMap<string, Iterable<number>>;
/** End offsets by topic name and partition. Partitions whose leader did not answer are missing. */
export type EndOffsets = ReadonlyMap<string, ReadonlyMap<number, bigint>>;

interface EndOffsetsOptions {
  /** The end of a partition that this broker leads; undefined for others. */
  readonly own: (topic: string, partition: number) => Promise<bigint | undefined>;
  /** The leader of a partition and its address; undefined if there is none at the moment. */
  readonly leader: (
    topic: string,
    partition: number,
  ) => { readonly id: NodeId; readonly endpoint: Endpoint } | undefined;
  readonly peers: Pick<PeerSender, 'send'>;
}

const TIMEOUT_MS = 5_000;

/**
 * Asks the leaders of partitions for the offsets after the last committed records. This broker does not ask itself: the
 * request that wants the offsets may have come over the same connection, on which answers keep the order of requests.
 */
export async function endOffsets(
  asked: AskedPartitions,
  { leader, own, peers }: EndOffsetsOptions,
): Promise<EndOffsets> {
  const ends = new Map<string, Map<number, bigint>>();
  const byLeader = new Map<NodeId, { endpoint: Endpoint; led: { topic: string; partition: number }[] }>();
  for (const [topic, partitions] of asked) {
    const ofTopic = new Map<number, bigint>();
    ends.set(topic, ofTopic);
    const indexes = [...partitions];
    const ownEnds = await Promise.all(indexes.map(partition => own(topic, partition)));
    for (const [at, partition] of indexes.entries()) {
      const end = ownEnds[at];
      if (end !== undefined) {
        ofTopic.set(partition, end);
        continue;
      }
      const found = leader(topic, partition);
      if (found === undefined) continue;
      const its = byLeader.get(found.id) ?? { endpoint: found.endpoint, led: [] };
      byLeader.set(found.id, its);
      its.led.push({ topic, partition });
    }
  }
  await Promise.all(
    Array.from(byLeader.values(), async ({ endpoint, led }) => {
      const found = await askOffsets({ peers, endpoint, timeoutMs: TIMEOUT_MS }, led, {
        timestamp: LATEST_TIMESTAMP,
      });
      for (const [at, end] of found.entries())
        if (!failed(end)) ends.get(led[at]!.topic)!.set(led[at]!.partition, end);
    }),
  );
  return ends;
}
