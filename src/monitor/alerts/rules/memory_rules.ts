import { MAX_PARTITION_PRODUCERS, type ProducerUsage } from '../../../log/producers/producer_budget.ts';
import { counted, grouped } from '../../../model/counted.ts';
import type { MemoryUse } from '../../process_facts.ts';
import type { Finding } from '../alert.ts';
import type { Rule } from './rule.ts';

export interface MemoryView {
  readonly nodeId: number;
  readonly producers?: ProducerUsage | undefined;
  /** Undefined if the node shares its process. */
  readonly memory?: MemoryUse | undefined;
}

const MEMORIES = [
  { key: 'heapBytes', name: 'heap', advice: 'Raise --max-old-space-size in NODE_OPTIONS' },
  { key: 'totalBytes', name: 'memory', advice: 'Give its container or machine more memory' },
] as const;

const megabytes = (bytes: number) => grouped(Math.round(bytes / 1024 / 1024));

function producerFinding(nodeId: number, { count, fullest, limit }: ProducerUsage, what: string): Finding {
  const most =
    fullest === undefined
      ? ''
      : ` Partition ${fullest.name} has the most producers: ${grouped(fullest.count)}, with a limit of ${grouped(MAX_PARTITION_PRODUCERS)} per partition.`;
  return {
    labels: { broker: String(nodeId) },
    value: count,
    summary: `Broker ${nodeId} ${what}: it keeps state for ${counted(count, 'producer')}, counting a producer once for each partition that it writes to, and the broker's limit is ${grouped(limit)}.${most} Make applications reuse their producers, or give the broker more memory.`,
    command: `odradek broker describe ${nodeId}`,
  };
}

/** The rules about the memory of one node. */
export const MEMORY_RULES: readonly Rule<MemoryView>[] = [
  {
    name: 'ManyProducers',
    setting: 'many.producers',
    health: 'yellow',
    find: ({ nodeId, producers }, threshold) => {
      if (producers === undefined) return [];
      const { count, fullest, limit } = producers;
      const fraction = Math.max(count / limit, (fullest?.count ?? 0) / MAX_PARTITION_PRODUCERS);
      return fraction > threshold
        ? [producerFinding(nodeId, producers, 'is short of room for producers')]
        : [];
    },
  },
  {
    name: 'ProducersRefused',
    setting: 'producers.refused',
    health: 'red',
    find: ({ nodeId, producers }) =>
      producers?.isRefusing === true ? [producerFinding(nodeId, producers, 'refuses new producers')] : [],
  },
  {
    name: 'MemoryLow',
    setting: 'memory.low',
    health: 'yellow',
    find: ({ memory, nodeId }, threshold) => {
      if (memory === undefined) return [];
      const { limits, used } = memory;
      return MEMORIES.filter(({ key }) => used[key] > threshold * limits[key]).map(
        ({ advice, key, name }) => ({
          labels: { broker: String(nodeId), resource: name },
          value: used[key] / limits[key],
          summary: `Node ${nodeId} uses ${megabytes(used[key])} of its ${megabytes(limits[key])} MiB of ${name}, and may exit when it reaches this limit. ${advice}, or add brokers.`,
          command: `odradek broker describe ${nodeId}`,
        }),
      );
    },
  },
];
