/*
 * A restore, a switch to a mirror and a disaster recovery all go on from a copy of a cluster. The original may have used
 * epochs and ids that the copy has not seen, but its clients have. So the new cluster skips far ahead.
 */

const EPOCH_MARGIN = 100_000;
const PRODUCER_ID_MARGIN = 2 ** 40;
const METADATA_OFFSET_MARGIN = 1_000_000_000n;

/** An epoch above all that the original can have used. */
export function epochBeyond(highestKnown: number): number {
  return highestKnown + EPOCH_MARGIN;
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
