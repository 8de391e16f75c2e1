import { setTimeout as sleep } from 'node:timers/promises';
import { type NodeProcess, READY_TIMEOUT_MS } from './node_process.ts';
import { metadataOf } from './own_client.ts';
import type { Place } from './place.ts';

interface ServingOptions {
  /** The number of brokers that each node must name. */
  readonly brokers: number;
  readonly pollMs?: number;
  readonly timeoutMs?: number;
}

/**
 * Starts the nodes that are down, and waits until each names all brokers to a client. Unlike a node's own word that it
 * is ready, this is the same moment in every engine, and needs no log.
 */
export async function startServing<P extends Place>(
  nodes: readonly NodeProcess<P>[],
  { brokers, pollMs = 200, timeoutMs = READY_TIMEOUT_MS }: ServingOptions,
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  for (const node of nodes) node.launch();
  for (const node of nodes) {
    const { host, port } = node.place;
    while ((await metadataOf({ host, port }).catch(() => [])).length < brokers) {
      const gone = nodes.find(each => !each.isRunning);
      if (gone !== undefined) throw new Error(gone.describe('ended before the cluster was ready'));
      if (performance.now() > deadlineMs)
        throw new Error(node.describe(`did not name ${brokers} brokers within ${timeoutMs / 1000} s`));
      await sleep(pollMs);
    }
  }
}
