import { type Context, Hono } from 'hono';
import { planRebalance, type RebalancePlan } from '../../admin/plan_rebalance.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { Pacer } from '../../model/pacer.ts';
import type { Page } from '../api/common.ts';
import type { RunningMove } from '../api/moves.ts';
import type { ConsoleServices } from '../console_services.ts';
import { isWorthMeasuring, type MovingPartition, rebalancePreview, runningMove } from '../move_views.ts';
import { needs } from '../needs.ts';
import { listRequest, pageOf } from '../page_of.ts';
import { orRefuse } from '../refusal.ts';
import { RequestFields } from '../request_fields.ts';
import { hasRight } from '../visitor.ts';

/** `/api/v1/moves` and `rebalance`: what moves in the whole cluster, and what should. These routes change nothing. */
export function balanceRoutes({ facts, node, ports }: ConsoleServices): Hono {
  /** The planning that runs, which concurrent requests share. */
  let planning: Promise<RebalancePlan | Failure> | undefined;
  return new Hono()
    .get('/api/v1/moves', needs('viewer', 'DESCRIBE Cluster'), async context =>
      context.json(await running(context)),
    )
    .post('/api/v1/rebalance/preview', needs('viewer', 'DESCRIBE Cluster'), async context => {
      const plan = orRefuse(await sharedPlan());
      const isVisible = (topic: string) => hasRight(context, 'DESCRIBE Topic', topic);
      return context.json(await rebalancePreview(plan, { isVisible, pacer: new Pacer(ports.clock) }));
    });

  function sharedPlan(): Promise<RebalancePlan | Failure> {
    const request = isWorthMeasuring(node.image.cluster.brokers.size) ? {} : { sampleMs: 0 };
    planning ??= planRebalance(node.client, request).finally(() => {
      planning = undefined;
    });
    return planning;
  }

  async function running(context: Context): Promise<Page<RunningMove>> {
    const request = listRequest(RequestFields.ofQuery(context));
    const moving: MovingPartition[] = [];
    for (const { name: topic, partitions } of node.image.topics.all()) {
      if (!partitions.some(each => each.isReassigning) || !topic.toLowerCase().includes(request.filter))
        continue;
      if (!hasRight(context, 'DESCRIBE Topic', topic)) continue;
      for (const [index, state] of partitions.entries())
        if (state.isReassigning) moving.push({ topic, partition: asPartitionIndex(index), state });
    }
    // The sort is stable, so the partitions of a topic stay in their order.
    const page = pageOf(moving, request, { key: ({ topic }) => topic, name: ({ topic }) => topic });
    const sizes = page.items.length === 0 ? undefined : await facts.sizes.get();
    return { ...page, items: page.items.map(each => runningMove(each, failed(sizes) ? undefined : sizes)) };
  }
}
