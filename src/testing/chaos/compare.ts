import type { ChaosFault, ChaosFinding, ChaosReport, StoredRecord } from '../api.ts';

type Place = Pick<StoredRecord, 'topic' | 'partition' | 'offset'>;
export type Processed = Place & { readonly fault: ChaosFault | undefined };

export const partitionOf = ({ partition, topic }: Omit<Place, 'offset'>) => `${topic}-${partition}`;
export const placeOf = (place: Place): string => `${partitionOf(place)}@${place.offset}`;

/**
 * Compares processed with stored records. A missed record gets the last fault before its successor was processed.
 * @param stored in the order of offsets within each partition
 */
export function compare(
  stored: readonly (Place & Pick<StoredRecord, 'value'>)[],
  processed: readonly Processed[],
  lastFault: ChaosFault | undefined,
): ChaosReport {
  const values = new Map(stored.map(each => [placeOf(each), each.value]));
  const report: Record<keyof ChaosReport, ChaosFinding[]> = {
    missed: [],
    repeated: [],
    reordered: [],
    unknown: [],
  };
  const first = new Map<string, Processed>();
  const highest = new Map<string, number>();
  for (const each of processed) {
    const place = placeOf(each);
    const finding = { ...each, value: values.get(place) ?? null };
    if (!values.has(place)) report.unknown.push(finding);
    else if (first.has(place)) report.repeated.push(finding);
    else {
      first.set(place, each);
      if (each.offset < (highest.get(partitionOf(each)) ?? -1)) report.reordered.push(finding);
      else highest.set(partitionOf(each), each.offset);
    }
  }
  const successors = new Map<string, Processed>();
  for (const record of [...stored].reverse()) {
    const found = first.get(placeOf(record));
    if (found !== undefined) successors.set(partitionOf(record), found);
    else {
      const { offset, partition, topic, value } = record;
      const { fault } = successors.get(partitionOf(record)) ?? { fault: lastFault };
      report.missed.push({ topic, partition, offset, value, fault });
    }
  }
  report.missed.reverse();
  return report;
}
