import { type Context, Hono } from 'hono';
import { callMirrors, describeMirrors } from '../../client/admin/mirrors.ts';
import type { Mirrors } from '../api/mirrors.ts';
import type { ConsoleServices } from '../console_services.ts';
import { needs } from '../needs.ts';
import { orRefuse } from '../refusal.ts';

/** `/api/v1/mirrors`: the mirrors of other clusters. Credentials and switches are left to the commands. */
export function mirrorRoutes({ node }: ConsoleServices): Hono {
  const change = (operation: 'pause' | 'resume') => async (context: Context) => {
    orRefuse(await callMirrors(node.client, { operation, mirror: context.req.param('name')! }));
    return context.body(null, 204);
  };
  return new Hono()
    .get('/api/v1/mirrors', needs('viewer', 'DESCRIBE Cluster'), async context =>
      context.json({ items: orRefuse(await describeMirrors(node.client)) } satisfies Mirrors),
    )
    .post('/api/v1/mirrors/:name/pause', needs('admin', 'ALTER Cluster'), change('pause'))
    .post('/api/v1/mirrors/:name/resume', needs('admin', 'ALTER Cluster'), change('resume'));
}
