import { Hono } from 'hono';
import type { ConsoleServices } from '../console_services.ts';
import { needs } from '../needs.ts';
import { accessCheck, hasRight } from '../visitor.ts';

/** `/api/v1/events`: a stream of changes of the cluster. */
export function eventRoutes({ events }: ConsoleServices): Hono {
  return new Hono().get('/api/v1/events', needs('viewer', 'by resource'), context => {
    const right = 'DESCRIBE Cluster';
    const seesAll = hasRight(context, right);
    // A reader who loses the right can connect again, for the events that need none.
    const checkAccess = accessCheck(context, seesAll ? { role: 'viewer', right } : undefined);
    return events.open(context.req.raw.signal, { seesAll, checkAccess });
  });
}
