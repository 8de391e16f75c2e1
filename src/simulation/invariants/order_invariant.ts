import type { ClusterClient } from '../../client/cluster_client.ts';
import { Produce, type ProduceRequest, type ProduceResponse } from '../../messages/00_produce.ts';
import { type ErrorCode, Errors, isRetriable } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { Api } from '../../protocol/schema.ts';
import { RecordBatch } from '../../records/record_batch.ts';

type PartitionResponse = ProduceResponse['responses'][number]['partitionResponses'][number];

/** A batch of which no attempt is known to be written, or to have an unknown outcome. */
interface Unwritten {
  openAttempts: number;
  wasRefused: boolean;
  /** Set while the producer retries later batches without this one, which has then failed for good. */
  isGivenUp: boolean;
  /** The sequence number of a later batch that was acknowledged. */
  overtakenBy: number | undefined;
}

/** The batches that one producer sends to one partition in one epoch, by sequence number. */
export class SentBatches {
  readonly #fail: (text: string) => void;
  readonly #unwritten = new Map<number, Unwritten>();
  /** The number of each batch's last attempt, among the attempts of all batches. */
  readonly #lastAttempts = new Map<number, number>();
  #attemptCount = 0;

  constructor(fail: (text: string) => void) {
    this.#fail = fail;
  }

  sent(sequence: number): void {
    const previous = this.#lastAttempts.get(sequence);
    this.#lastAttempts.set(sequence, ++this.#attemptCount);
    if (previous === undefined)
      this.#unwritten.set(sequence, {
        openAttempts: 0,
        wasRefused: false,
        isGivenUp: false,
        overtakenBy: undefined,
      });
    for (const [other, batch] of this.#unwritten) {
      if (other === sequence) {
        batch.openAttempts++;
        batch.isGivenUp = false;
      } else if (
        other < sequence &&
        batch.openAttempts === 0 &&
        this.#lastAttempts.get(other)! < (previous ?? 0)
      ) {
        batch.isGivenUp = true;
      }
    }
  }

  /** @param answer undefined if the response was lost */
  answered(sequence: number, answer: Pick<PartitionResponse, 'baseOffset' | 'errorCode'> | undefined): void {
    const own = this.#unwritten.get(sequence);
    const isRefused = answer !== undefined && answer.errorCode !== Errors.NONE && answer.baseOffset < 0n;
    if (!isRefused) this.#unwritten.delete(sequence);
    else if (own !== undefined) {
      own.openAttempts--;
      if (isRetriable(answer.errorCode as ErrorCode)) own.wasRefused = true;
      else if (own.overtakenBy === undefined) own.isGivenUp = true;
    }
    for (const [other, batch] of this.#unwritten) {
      if (answer?.errorCode === Errors.NONE && other < sequence) batch.overtakenBy ??= sequence;
      if (batch.overtakenBy !== undefined && batch.wasRefused && batch.openAttempts === 0 && !batch.isGivenUp)
        this.#fail(
          `the batch ${batch.overtakenBy} was acknowledged, but ${other} was refused and never written`,
        );
    }
  }
}

/**
 * No batch overtakes a refused one. This watches the Produce requests and responses on all lanes that the client opens from
 * now on, so it relies on nothing that brokers know of themselves.
 */
export function watchBatchOrder(client: ClusterClient, fail: (text: string) => void): void {
  const streams = new Map<string, SentBatches>();
  const streamOf = (name: string) => {
    if (!streams.has(name)) streams.set(name, new SentBatches(text => fail(`${name}: ${text}`)));
    return streams.get(name)!;
  };
  const watch = ({ topicData }: ProduceRequest, pending: Promise<ProduceResponse | Failure>) => {
    for (const [topicAt, { name, partitionData }] of topicData.entries()) {
      for (const [partitionAt, { index, records }] of partitionData.entries()) {
        const { baseSequence, producerEpoch, producerId } = new RecordBatch(records![0]!);
        if (producerId < 0n) continue;
        const stream = streamOf(`Producer ${producerId} in epoch ${producerEpoch} at ${name}-${index}`);
        stream.sent(baseSequence);
        void pending.then(response => {
          const answers = failed(response) ? undefined : response.responses[topicAt]?.partitionResponses;
          stream.answered(baseSequence, answers?.[partitionAt]);
        });
      }
    }
  };
  const openLane = client.openLane.bind(client);
  client.openLane = () => {
    const lane = openLane();
    const send = lane.send.bind(lane);
    lane.send = (endpoint, api, request, options) => {
      const pending = send(endpoint, api, request, options);
      if ((api as Api) === Produce)
        watch(request as unknown as ProduceRequest, pending as unknown as Promise<ProduceResponse | Failure>);
      return pending;
    };
    return lane;
  };
}
