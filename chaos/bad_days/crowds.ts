/* Many clients at once. */
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { start } from '../../harness/children.ts';
import type { ClusterClient } from '../../src/client/cluster_client.ts';
import { Produce } from '../../src/messages/00_produce.ts';
import { InitProducerId } from '../../src/messages/22_init_producer_id.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { failed } from '../../src/model/failure.ts';
import { asNodeId, asProducerEpoch, asProducerId } from '../../src/model/ids.ts';
import { buildBatch } from '../../src/records/build_batch.ts';

const PRODUCERS_AT_ONCE = 50;

/**
 * The clients keep their process busy for seconds. In this one, they would hold up the output of the producer, whose
 * wait would then count as the cluster's.
 * @returns the number of completed handshakes
 */
export async function reconnectWithTls(port: number, count: number): Promise<number> {
  const args = ['--import', 'tsx', join(import.meta.dirname, 'tls_crowd.ts'), `${port}`, `${count}`];
  const child = start({ file: process.execPath, args }, ['ignore', 'pipe', 'inherit']);
  const output = await text(child.stdout!);
  if (output === '') throw new Error('The TLS clients have exited with an error');
  return Number.parseInt(output, 10);
}

/** Each producer gets an id, and writes one record to each partition, without a retry. @returns those that succeeded */
export async function produceOnceEach(client: ClusterClient, topic: string, count: number): Promise<number> {
  await client.waitForTopic(topic);
  const { topicId, partitions } = client.metadata.topics.get(topic)!;
  const leader = { node: asNodeId(partitions[0]!.leader) };
  let begun = 0;
  let accepted = 0;
  // A broker that is out of memory can go on answering, very slowly.
  const deadlineMs = performance.now() + 120_000;
  const work = async () => {
    while (begun++ < count && performance.now() < deadlineMs) {
      const id = await client.request(leader, InitProducerId, {
        transactionalId: null,
        transactionTimeoutMs: 60_000,
      });
      if (failed(id)) return;
      if (id.errorCode !== Errors.NONE) continue;
      const producer = {
        producerId: asProducerId(id.producerId),
        producerEpoch: asProducerEpoch(id.producerEpoch),
        baseSequence: 0,
      };
      const { buffer } = buildBatch([{ timestamp: BigInt(Date.now()), key: null, value: null }], producer);
      const partitionData = partitions.map(({ partition }) => ({ index: partition, records: [buffer] }));
      const answer = await client.request(leader, Produce, {
        transactionalId: null,
        acks: -1,
        timeoutMs: 30_000,
        topicData: [{ name: topic, topicId, partitionData }],
      });
      if (failed(answer)) return;
      if (answer.responses[0]!.partitionResponses.every(({ errorCode }) => errorCode === Errors.NONE))
        accepted++;
    }
  };
  await Promise.all(Array.from({ length: PRODUCERS_AT_ONCE }, work));
  return accepted;
}
