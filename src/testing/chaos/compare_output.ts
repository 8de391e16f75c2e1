import type { ChaosFault, ChaosFinding, ChaosReport, OutputCheckOptions, StoredRecord } from '../api.ts';
import { compare, partitionOf, placeOf } from './compare.ts';

type IdOf = NonNullable<OutputCheckOptions['id']>;

interface Comparison {
  /** Both in the order of offsets within each partition. */
  readonly inputs: readonly StoredRecord[];
  readonly outputs: readonly StoredRecord[];
  readonly id: IdOf;
  readonly outputId: IdOf;
  /** The last fault before an output was written. */
  readonly faultBefore: (output: StoredRecord) => ChaosFault | undefined;
  readonly lastFault: ChaosFault | undefined;
}

interface Pair {
  readonly input: StoredRecord;
  readonly output: StoredRecord;
  readonly fault: ChaosFault | undefined;
}

/** Compares inputs with the outputs that carry their ids. */
export function compareOutput({
  faultBefore,
  id,
  inputs,
  lastFault,
  outputId,
  outputs,
}: Comparison): ChaosReport {
  const byId = inputsById(inputs, id);
  const pairs: Pair[] = [];
  const unknown: ChaosFinding[] = [];
  for (const output of outputs) {
    const found = outputId(output);
    if (found === undefined) continue;
    const input = found === null ? undefined : byId.get(String(found));
    const fault = faultBefore(output);
    if (input === undefined) unknown.push(findingOf(output, fault));
    else pairs.push({ input, output, fault });
  }
  const inTime = [...pairs].sort((one, other) => one.output.timestamp - other.output.timestamp);
  const processed = inTime.map(({ fault, input }) => findingOf(input, fault));
  const { missed, repeated } = compare([...byId.values()], processed, lastFault);
  return { missed, repeated, reordered: reordered(pairs, new Set(repeated.map(placeOf))), unknown };
}

/** With an id on two inputs, the repeated output of one would hide the missing output of the other. */
function inputsById(inputs: readonly StoredRecord[], idOf: IdOf): Map<string, StoredRecord> {
  const byId = new Map<string, StoredRecord>();
  const advice = 'give each input its own key, or pass id: record => …';
  for (const input of inputs) {
    const id = idOf(input);
    if (id === undefined) continue;
    if (id === null) throw new TypeError(`The input ${placeOf(input)} has no id: ${advice}`);
    const other = byId.get(String(id));
    if (other !== undefined)
      throw new TypeError(
        `The inputs ${placeOf(other)} and ${placeOf(input)} have the same id ${JSON.stringify(String(id))}: ${advice}`,
      );
    byId.set(String(id), input);
  }
  if (byId.size === 0)
    throw new Error('No input has an id, so there is nothing to check: write inputs, or correct id');
  return byId;
}

/**
 * Only outputs in one partition, of inputs from one partition, have an order. A repeated input is not judged, since its
 * first output may be in another partition.
 */
function reordered(pairs: readonly Pair[], repeated: ReadonlySet<string>): ChaosFinding[] {
  const highest = new Map<string, number>();
  return pairs.flatMap(({ fault, input, output }) => {
    const route = `${partitionOf(input)} ${partitionOf(output)}`;
    const before = highest.get(route) ?? -1;
    highest.set(route, Math.max(before, input.offset));
    return input.offset < before && !repeated.has(placeOf(input)) ? [findingOf(input, fault)] : [];
  });
}

function findingOf(
  { offset, partition, topic, value }: StoredRecord,
  fault: ChaosFault | undefined,
): ChaosFinding {
  return { topic, partition, offset, value, fault };
}
