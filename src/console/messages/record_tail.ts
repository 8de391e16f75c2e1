import { type ConsumedRecord, Consumer } from '../../client/consumer/consumer.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import { failed } from '../../model/failure.ts';
import { MAX_EVENT_STREAMS, MAX_TAIL_MESSAGES_A_SECOND } from '../../model/limits.ts';
import { Pacer } from '../../model/pacer.ts';
import { wait } from '../../model/wait.ts';
import { decodeParts } from '../../schema/part_decoder.ts';
import type { Message } from '../api/messages.ts';
import type { ConsoleNode } from '../console_node.ts';
import { EventStream, type EventStreamOptions } from '../event_stream.ts';
import { findBounds } from '../log_bounds.ts';
import { Refusal } from '../refusal.ts';
import type { MessageRequest } from './message_query.ts';
import { type MessageViewOptions, messageView, timestampTypeOf } from './message_view.ts';

const FETCH_LIMITS = { fetchMaxBytes: 1024 * 1024, maxPartitionFetchBytes: 256 * 1024 };
const POLL_MS = 1_000;
/** Time between two events. */
const INTERVAL_MS = 100;
const MOST_AN_EVENT = (MAX_TAIL_MESSAGES_A_SECOND * INTERVAL_MS) / 1_000;

/** Streams of new records. They have the same limit as event streams. */
export class RecordTails {
  readonly #node: ConsoleNode;
  #open = 0;

  constructor(node: ConsoleNode) {
    this.#node = node;
  }

  /** Sends all records that are produced after the answer. @throws {Refusal} 503 if there are too many streams */
  async open(
    request: MessageRequest,
    reader: Pick<EventStreamOptions, 'signal' | 'checkAccess'>,
  ): Promise<Response> {
    if (this.#open >= MAX_EVENT_STREAMS) {
      throw new Refusal(
        503,
        `This node already has ${MAX_EVENT_STREAMS} record streams, the maximum: close one, or use another node`,
      );
    }
    const consumer = new Consumer(this.#node.client, {
      ...FETCH_LIMITS,
      isolationLevel: request.isolationLevel,
    });
    this.#open++;
    const stream = new EventStream({
      clock: this.#node.ports.clock,
      ...reader,
      closed: () => {
        this.#open--;
        consumer.close();
      },
    });
    const bounds = await findBounds(this.#node.client, request.partitions, request.isolationLevel);
    consumer.assign(
      request.partitions.map(target => {
        const found = bounds.get(partitionKey(target));
        // A partition without a leader joins when it has one again.
        return {
          ...target,
          start: found === undefined || failed(found) ? 'latest' : { offset: found.latest },
        };
      }),
    );
    void this.#send(consumer, stream, request);
    return stream.response;
  }

  async #send(consumer: Consumer, stream: EventStream, request: MessageRequest): Promise<void> {
    const { clock } = this.#node.ports;
    const topic = request.partitions[0]?.topic ?? '';
    const shown = { ...request, timestampType: timestampTypeOf(this.#node.image, topic) };
    while (!stream.isClosed && !this.#node.isClosed) {
      const polled = await consumer.poll({ timeoutMs: POLL_MS });
      stream.closeIfDenied();
      if (failed(polled)) {
        stream.send('problem', { error: polled.message });
        await wait(clock, INTERVAL_MS * 10);
        continue;
      }
      const { matches, messages } = await this.#select(polled, stream, shown);
      const isSent = messages.length > 0 && stream.send('messages', messages);
      const dropped = isSent ? matches - messages.length : matches;
      if (dropped > 0) stream.send('dropped', { records: dropped });
      if (polled.length > 0) await wait(clock, INTERVAL_MS);
    }
    stream.close();
  }

  /** Counts the records that match the filter, and formats as many as one event holds. */
  async #select(
    records: readonly ConsumedRecord[],
    stream: EventStream,
    shown: MessageRequest & MessageViewOptions,
  ) {
    const { filter, forms } = shown;
    const pacer = new Pacer(this.#node.ports.clock);
    const messages: Message[] = [];
    let matches = 0;
    for (const [at, record] of records.entries()) {
      if (stream.isClosed) break;
      if (pacer.step()) await pacer.rest();
      const isShown = messages.length < MOST_AN_EVENT;
      if (isShown || filter !== undefined) await decodeParts(forms, records, at);
      if (filter?.(record) === false) continue;
      matches++;
      if (isShown) messages.push(messageView(record, shown));
    }
    return { matches, messages };
  }
}
