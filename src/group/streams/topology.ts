import { StreamsGroupTopologyValue } from '../../messages/group/23_streams_group_topology.ts';
import { MAX_SUBTOPOLOGIES, MAX_TOPOLOGY_BYTES } from '../../model/limits.ts';
import type { MessageOf } from '../../protocol/schema.ts';
import { encodeVersioned } from '../../protocol/stored.ts';

/**
 * The parts of a Kafka Streams application. Each subtopology reads topics, keeps state in changelog topics, and writes to
 * other subtopologies through repartition topics.
 */
export type Topology = MessageOf<typeof StreamsGroupTopologyValue>;
export type Subtopology = Topology['subtopologies'][number];

type Named = readonly { readonly name: string }[];

/** The topics of a subtopology in a request, record or description. */
interface NamedTopics {
  readonly sourceTopics: readonly string[];
  readonly repartitionSinkTopics: readonly string[];
  readonly repartitionSourceTopics: Named;
  readonly stateChangelogTopics: Named;
}

/** The topics from which a subtopology reads. */
export function sourcesOf({
  repartitionSourceTopics,
  sourceTopics,
}: Pick<NamedTopics, 'repartitionSourceTopics' | 'sourceTopics'>): string[] {
  return [...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)];
}

/** The topics that must exist before the application can run. */
export function requiredTopics({ subtopologies }: Topology): Set<string> {
  const topics = new Set<string>();
  for (const subtopology of subtopologies) {
    for (const topic of sourcesOf(subtopology)) topics.add(topic);
    for (const { name } of subtopology.stateChangelogTopics) topics.add(name);
  }
  return topics;
}

/** Every topic that the topology names. */
export function namedTopics(subtopologies: readonly NamedTopics[]): Set<string> {
  const topics = new Set<string>();
  for (const subtopology of subtopologies) {
    for (const topic of sourcesOf(subtopology)) topics.add(topic);
    for (const topic of subtopology.repartitionSinkTopics) topics.add(topic);
    for (const { name } of subtopology.stateChangelogTopics) topics.add(name);
  }
  return topics;
}

/** Why a topology from a request can't be used; undefined if it can. */
export function topologyProblem(topology: Topology): string | undefined {
  const { epoch, subtopologies } = topology;
  if (epoch < 0) return `Topology epoch ${epoch} is negative`;
  if (subtopologies.length > MAX_SUBTOPOLOGIES) {
    return `The topology has ${subtopologies.length} subtopologies where ${MAX_SUBTOPOLOGIES} are allowed`;
  }
  const size = encoded(topology).length;
  if (size > MAX_TOPOLOGY_BYTES) {
    return `The topology has ${size} bytes where ${MAX_TOPOLOGY_BYTES} are allowed`;
  }
  const ids = new Set<string>();
  for (const subtopology of subtopologies) {
    const { subtopologyId: id } = subtopology;
    if (ids.has(id)) return `The topology has two subtopologies ${id}`;
    ids.add(id);
    const problem = subtopologyProblem(subtopology);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function subtopologyProblem(subtopology: Subtopology): string | undefined {
  const { copartitionGroups, repartitionSourceTopics, sourceTopics, stateChangelogTopics } = subtopology;
  const id = subtopology.subtopologyId;
  if (sourcesOf(subtopology).length === 0) return `Subtopology ${id} has no source topics`;
  for (const { name, partitions } of stateChangelogTopics) {
    if (partitions !== 0) {
      return `Changelog topic ${name} must have no partition count of its own, but it has ${partitions}`;
    }
  }
  for (const { name, partitions } of repartitionSourceTopics) {
    if (partitions < 0) return `Repartition topic ${name} can't have ${partitions} partitions`;
  }
  const isOutside = (length: number) => (index: number) => index < 0 || index >= length;
  for (const group of copartitionGroups) {
    const isWrong =
      group.sourceTopics.some(isOutside(sourceTopics.length)) ||
      group.repartitionSourceTopics.some(isOutside(repartitionSourceTopics.length));
    if (isWrong) return `A copartition group of subtopology ${id} refers to a topic that is not there`;
  }
  return undefined;
}

/** Whether both topologies are the same, whatever the order of their subtopologies. */
export function isSameTopology(left: Topology, right: Topology): boolean {
  return encoded(left).equals(encoded(right));
}

function encoded({ epoch, subtopologies }: Topology): Buffer {
  const sorted = [...subtopologies].sort((left, right) =>
    left.subtopologyId < right.subtopologyId ? -1 : 1,
  );
  return encodeVersioned(StreamsGroupTopologyValue, 0, { epoch, subtopologies: sorted });
}
