import type * as api from './api.ts';
import { startTestCluster } from './start_cluster.ts';

/** A cluster that follows the hooks of a test runner; api.ts has the documentation. */
export async function useCluster(
  hooks: api.TestHooks,
  { prepare, ...options }: api.FixtureOptions = {},
): Promise<api.Cluster> {
  // Vitest's module may throw when it is asked for a name that it lacks.
  const afterAll = hooks && ('afterAll' in hooks ? hooks.afterAll : hooks.after);
  if (typeof afterAll !== 'function' || typeof hooks.beforeEach !== 'function') {
    throw new TypeError(
      'useCluster needs the hooks of the test runner: use { beforeEach, after } of node:test, or { beforeEach, afterAll } of Vitest',
    );
  }
  const cluster = await startTestCluster(options);
  try {
    await prepare?.(cluster);
    const prepared = cluster.snapshot();
    hooks.beforeEach(async () => {
      await cluster.endChaos();
      await cluster.restore(prepared);
    });
    afterAll(() => cluster.stop());
  } catch (error) {
    await cluster.stop();
    throw error;
  }
  return cluster;
}
