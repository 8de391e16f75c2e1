import { DEFAULT_INDEX_CACHE_BYTES, IndexCache } from '../../log/indexes/index_cache.ts';
import { ProducerBudget } from '../../log/producers/producer_budget.ts';
import { DEFAULT_TAIL_CACHE_BYTES, TailCache } from '../../log/segments/tail_cache.ts';
import { memoryBudgets } from '../../model/memory_budgets.ts';
import type { StartContext } from './start_context.ts';

/** The caches and budgets that all logs of a node share, sized for its memory. */
export function logMemory({ node, ports }: StartContext) {
  const { cacheBytes, compactionBytes, producers } = memoryBudgets(ports.memory);
  const producerBudget = new ProducerBudget({
    clock: ports.clock,
    limit: () => node.current.producerStateMaxEntries || producers,
    idleMs: () => node.current.producerIdEvictionIdleMs,
  });
  node.subscribe(['producerStateMaxEntries'], () => producerBudget.sweepSoon());
  return {
    indexCache: new IndexCache(Math.min(cacheBytes, DEFAULT_INDEX_CACHE_BYTES)),
    tailCache: new TailCache(Math.min(cacheBytes, DEFAULT_TAIL_CACHE_BYTES)),
    compactionBytes,
    producerBudget,
  };
}
