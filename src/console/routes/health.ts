import { Hono } from 'hono';
import type { Health } from '../api/cluster.ts';
import type { HttpServices } from '../console_services.ts';
import { needsNothing } from '../needs.ts';

/**
 * - `/health/live`: the process works, whatever the state of other nodes.
 * - `/health/ready`: whether the node can serve clients, and if not, why.
 * - `/health/caught-up`: whether it is ready, and its replicas have been in sync since its start.
 * - `/api/v1/health`: the state of the cluster according to this node.
 */
export function healthRoutes({ monitor }: HttpServices): Hono {
  return new Hono()
    .get('/health/live', context => context.json({ status: 'live' }))
    .get('/health/ready', context => {
      const { isReady, reasons } = monitor.readiness();
      return context.json({ status: isReady ? 'ready' : 'not ready', reasons }, isReady ? 200 : 503);
    })
    .get('/health/caught-up', context => {
      const reasons = monitor.whyNotCaughtUp();
      if (reasons.length > 0) return context.json({ status: 'not caught up', reasons }, 503);
      return context.json({ status: 'caught up', reasons });
    })
    .get('/api/v1/health', needsNothing(), context => {
      const health = monitor.clusterHealth();
      if (health === undefined)
        return context.json({ error: monitor.readiness().reasons[0] ?? 'the node is starting' }, 503);
      const { metadataAgeMs = null, nodes } = monitor.evidence!;
      const reports = nodes.map(({ ageMs = null, id }) => ({ nodeId: id, ageMs }));
      return context.json({ ...health, metadataAgeMs, reports } satisfies Health);
    });
}
