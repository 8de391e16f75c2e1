/*
 * A restore, a switch to a mirror and a disaster recovery all go on from a copy of a cluster. The original may have used
 * epochs and ids that the copy has not seen, but its clients have. So the new cluster skips far ahead.
 */

const EPOCH_MARGIN = 100_000;
const PRODUCER_ID_MARGIN = 2 ** 40;
const MAX_EPOCH = 2 ** 31 - 1;
const MAX_COUNTED_PRODUCER_ID = 2n ** 61n;
const METADATA_OFFSET_MARGIN = 1_000_000_000n;

/** An epoch above all that the original can have used. */
export function epochBeyond(highestKnown: number): number {
  return Math.min(highestKnown + EPOCH_MARGIN, MAX_EPOCH);
}

/** The id of a producer in a log, as far as it counts. A client may use any, and a margin above that would overflow. */
export function countedProducerId(id: bigint): bigint {
  return id < MAX_COUNTED_PRODUCER_ID ? id : MAX_COUNTED_PRODUCER_ID;
}

/**
 * A producer id above all that the original can have given out.
 * @param chance a random fraction, so that two clusters that go on from one copy don't give out the same ids
 */
export function producerIdBeyond(highestKnown: bigint, chance: number): bigint {
  return highestKnown + BigInt(Math.floor(PRODUCER_ID_MARGIN * (1 + chance)));
}

/** An offset above all of the original's metadata log. Broker epochs are such offsets. */
export function metadataOffsetBeyond(highestKnown: bigint): bigint {
  return highestKnown + METADATA_OFFSET_MARGIN;
}
