import type { ClusterClient } from '../../client/cluster_client.ts';
import { fetchOffsets } from '../../client/group/group_offsets.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import { failed } from '../../model/failure.ts';
import { GROUP_OFFSETS_TOPIC, isInternalTopic, REMOTE_METADATA_TOPIC } from '../../model/topic_name.ts';
import type { Errand, Task } from './errand.ts';
import { LeaderRequests } from './leader_requests.ts';
import { PartitionReading } from './partition_reading.ts';
import { GROUPS, type Promises } from './promises.ts';
import { PARTITION, type SampleCluster } from './sample_cluster.ts';

/** Whether the topic is compacted, so that its offsets may have gaps. */
export function isCompacted({ topics }: SampleCluster, topic: string): boolean {
  return isInternalTopic(topic) || topics.some(({ kind, name }) => name === topic && kind === 'table');
}

/** The applications that read. They compare all records, lookups by time and the groups' offsets with the promises. */
export class SampleReader {
  readonly #cluster: SampleCluster;
  readonly #promises: Promises;
  readonly #client: ClusterClient;
  readonly #requests: LeaderRequests;

  constructor(cluster: SampleCluster, promises: Promises) {
    this.#cluster = cluster;
    this.#promises = promises;
    this.#client = cluster.machine.connect('reader');
    this.#requests = new LeaderRequests(cluster, this.#client);
  }

  forgetCluster(): void {
    this.#client.forgetCluster();
  }

  /** Reads everything that was acknowledged until now. */
  startPass(errand: Errand, { isThorough }: { readonly isThorough: boolean }): void {
    const cluster = this.#cluster;
    const { committedEnds, logs } = this.#promises;
    for (const topic of cluster.topicNames) {
      const options = {
        topic,
        isCompacted: isCompacted(cluster, topic),
        isTransactional: cluster.topics.some(({ kind, name }) => name === topic && kind === 'payments'),
        log: logs.get(topic),
        committedEnd: committedEnds.get(topic) ?? 0n,
        requests: this.#requests,
        clock: cluster.machine.clock,
      };
      const isTiered = cluster.topics.some(({ kind, name }) => name === topic && kind === 'tiered');
      errand.start(`reading ${topic}`, isTiered ? [topic, REMOTE_METADATA_TOPIC] : [topic], task =>
        new PartitionReading(task, options).run(isThorough),
      );
    }
    for (const group of GROUPS)
      errand.start(`reading the offsets of ${group}`, [GROUP_OFFSETS_TOPIC], task =>
        this.#checkGroup(task, group),
      );
  }

  async #checkGroup(task: Task, group: string): Promise<void> {
    const sent = () => this.#promises.commits.filter(commit => commit.group === group);
    const acknowledged = sent().filter(({ isAcknowledged }) => isAcknowledged);
    const found = await fetchOffsets(this.#client, group, 'all');
    if (failed(found)) return task.found('unavailable', found.message);
    for (const { name: topic } of this.#cluster.topics) {
      const expected = acknowledged.findLast(commit => commit.topic === topic)?.offset ?? -1n;
      const offset = found.get(partitionKey({ topic, partition: PARTITION }))?.offset ?? -1n;
      const text = `it has ${offset} for ${topic} instead of ${expected}`;
      const wasSent = sent().some(commit => commit.topic === topic && commit.offset === offset);
      if (offset >= 0n && !wasSent) task.found('wrong', text);
      else if (offset < expected) task.found('missing', text);
    }
  }
}
