/** A record that no retry can handle. */
export class BadRecord extends Error {}

/** kafkajs reads header values that are null, but throws when it has to send one. */
function sendable(headers = {}) {
  return Object.fromEntries(
    Object.entries(headers).map(([name, values]) => [name, [values].flat().map(value => value ?? '')]),
  );
}

/** Wraps a handler, so that it sends bad records to a topic of dead letters. */
export function withDeadLetters(deadTopic, handle) {
  return async (record, send) => {
    try {
      await handle(record, send);
    } catch (error) {
      if (!(error instanceof BadRecord)) throw error;
      const { topic, partition, offset, key, value } = record;
      const headers = {
        ...sendable(record.headers),
        'dead.source': `${topic}-${partition}@${offset}`,
        'dead.reason': error.message,
      };
      await send(deadTopic, { partition: 0, key, value, headers });
    }
  };
}
