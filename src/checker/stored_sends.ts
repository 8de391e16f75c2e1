/*
 * Compares the sends of one producer with the stored records. Unlike in a history, a send does not name its partition:
 * the client chooses it, and may choose another for a retry.
 */

interface Sent {
  /** Unique among the sends. */
  readonly value: string;
  readonly isAcknowledged: boolean;
}

interface Stored {
  readonly topic: string;
  readonly partition: number;
  readonly value: string;
}

interface SendFindings {
  /** Values that were acknowledged, and are not stored. */
  readonly lost: string[];
  readonly duplicated: string[];
  /** Acknowledged values that follow a value of a later acknowledged send in their partition. */
  readonly reordered: string[];
  /** Stored values that were never sent. */
  readonly unsent: string[];
}

/**
 * @param sends in the order in which the application began them
 * @param stored in the order of offsets within each partition
 */
export function compareSends(sends: readonly Sent[], stored: readonly Stored[]): SendFindings {
  const findings: SendFindings = { lost: [], duplicated: [], reordered: [], unsent: [] };
  const positions = new Map(sends.map(({ value }, position) => [value, position]));
  const seen = new Set<string>();
  const latestByPartition = new Map<string, number>();
  for (const { topic, partition, value } of stored) {
    const [position, name] = [positions.get(value), `${topic}-${partition}`];
    if (position === undefined) findings.unsent.push(value);
    else if (seen.has(value)) findings.duplicated.push(value);
    else if (sends[position]!.isAcknowledged) {
      if (position < (latestByPartition.get(name) ?? -1)) findings.reordered.push(value);
      else latestByPartition.set(name, position);
    }
    seen.add(value);
  }
  for (const { value, isAcknowledged } of sends)
    if (isAcknowledged && !seen.has(value)) findings.lost.push(value);
  return findings;
}
