/** A record that no retry can handle. */
export class BadRecord extends Error {}

/** Leaves room below the default of `max.message.bytes`. */
export const MAX_RECORD_BYTES = 1_000_000;

/** The key, value and headers of a record; none of them if a dead letter would be too large. */
function contentOf({ key, value, headers = {} }) {
  // kafkajs can't send the header values that it reads for null, or for a name such as `constructor`.
  const sendable = values =>
    [values]
      .flat()
      .map(each => each ?? Buffer.alloc(0))
      .filter(Buffer.isBuffer);
  const entries = Object.entries(headers).map(([name, values]) => [name, sendable(values)]);
  const parts = [key, value, ...entries.flatMap(([name, values]) => values.flatMap(each => [name, each]))];
  const sizeBytes = parts.reduce((sum, part) => sum + 5 + Buffer.byteLength(part ?? ''), 0);
  if (sizeBytes > MAX_RECORD_BYTES) return { value: null, headers: { 'dead.omitted': `${sizeBytes} bytes` } };
  return { key, value, headers: Object.fromEntries(entries) };
}

/** Wraps a handler, so that it sends bad records to a topic of dead letters. */
export function withDeadLetters(deadTopic, handle) {
  return async (record, send) => {
    try {
      await handle(record, send);
    } catch (error) {
      if (!(error instanceof BadRecord)) throw error;
      const { topic, partition, offset } = record;
      const content = contentOf(record);
      const headers = {
        ...content.headers,
        'dead.source': `${topic}-${partition}@${offset}`,
        'dead.reason': error.message.slice(0, 1_000),
      };
      await send(deadTopic, { ...content, partition: 0, headers });
    }
  };
}
