import type { LogConfig } from '../../log/log_config.ts';

/** The names that Kafka Streams gives to repartition topics, also to those of foreign-key joins. */
const NAME = /-repartition$|-subscription-(registration|response)(-\d+)?-topic$/i;

/**
 * Kafka Streams trims a repartition topic as soon as it has committed the results of the records, so it overtakes a mirror
 * that is only a moment behind. Nobody needs those records. With a retention limit, unprocessed ones may be gone too.
 */
export const losesOnlyProcessedRecords = (
  topic: string,
  { retentionBytes, retentionMs }: LogConfig,
): boolean => NAME.test(topic) && retentionMs < 0 && retentionBytes < 0;
