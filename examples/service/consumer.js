import { setTimeout as sleep } from 'node:timers/promises';

/**
 * Calls `handle` with each record of a topic until it succeeds, in the order of each partition.
 * Resolves when `signal` is aborted and the consumer has disconnected.
 */
export async function consume(clients, options, handle) {
  const { groupId, topic, signal, commits = true, retryMs = 1_000, warn = console.warn } = options;

  /** After a failure, the partition rests for a while. The others go on. */
  async function attempt(record, pause) {
    try {
      await handle(record);
      return true;
    } catch (error) {
      warn(`${groupId} will retry ${topic}-${record.partition}@${record.offset}: ${error}`);
      const resume = pause();
      setTimeout(resume, retryMs).unref();
      return false;
    }
  }

  async function eachBatch({ batch, commitOffsetsIfNecessary, resolveOffset, heartbeat, pause }) {
    const { partition, messages } = batch;
    let done;
    try {
      for (const message of messages) {
        if (signal.aborted || !(await attempt({ ...message, topic, partition }, pause))) break;
        done = message.offset;
        await heartbeat();
      }
    } finally {
      if (done !== undefined) {
        const partitions = [{ partition, offset: `${BigInt(done) + 1n}` }];
        if (commits) await commitOffsetsIfNecessary({ topics: [{ topic, partitions }] });
        resolveOffset(done);
      }
    }
  }

  /** Rejects if the consumer crashes. */
  async function run(consumer) {
    const ended = new Promise(resolve => {
      consumer.on(consumer.events.CRASH, ({ payload }) => resolve(payload.error));
      // At other moments, a disconnect can send kafkajs into an endless loop.
      consumer.on(consumer.events.FETCH_START, () => signal.aborted && resolve());
    });
    await consumer.connect();
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({ eachBatch, eachBatchAutoResolve: false, autoCommit: commits });
    const crash = await ended;
    if (crash) throw crash;
  }

  while (!signal.aborted) {
    const consumer = clients.consumer(groupId);
    try {
      await run(consumer);
    } catch (error) {
      warn(`The consumer of ${groupId} has crashed: ${error}`);
      await sleep(retryMs);
    } finally {
      await consumer.disconnect();
    }
  }
}
