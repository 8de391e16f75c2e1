import type { FeatureHooks } from '../../broker/start/feature_hooks.ts';
import type { CoreParts } from '../../broker/start/services.ts';
import type { StartContext } from '../../broker/start/start_context.ts';
import type { ApiHandler } from '../../handlers/api_handler.ts';
import type { FeatureServices } from '../../handlers/broker_services.ts';
import type { ServedCalls } from '../../handlers/calls/serve_calls.ts';
import { assert } from '../../model/assert.ts';
import type { MetricFamily } from '../../monitor/metric.ts';
import type { NodeSource } from '../../monitor/scrape_source.ts';

type ServiceName = keyof FeatureServices;

/** A feature of a running node. */
export interface RunningFeature extends FeatureHooks {
  /** The metrics of the feature, read at each scrape. */
  readonly metrics?: (source: NodeSource) => Iterable<MetricFamily>;
}

/**
 * One subject of a node, declared in one place: its APIs and private calls, and a start that returns its services, metrics and hooks.
 * `Provides` names the services that it makes, and `Needs` those that it takes from other features.
 */
export interface Feature<Provides extends ServiceName = never, Needs extends ServiceName = never> {
  readonly apis: readonly ApiHandler[];
  readonly calls?: ServedCalls;
  readonly start: (
    context: StartContext,
    parts: CoreParts & Pick<FeatureServices, Needs>,
  ) => RunningFeature & { readonly services: Pick<FeatureServices, Provides> };
}

type StartAll<Services> = (
  context: StartContext,
  parts: CoreParts,
) => { readonly services: Services; readonly features: readonly RunningFeature[] };

/** Features in the order of their start. The compiler refuses one that comes before a service that it needs. */
export class FeatureList<Provided extends ServiceName> {
  static readonly EMPTY = new FeatureList<never>({ apis: [], calls: [] }, () => ({
    services: {},
    features: [],
  }));

  readonly apis: readonly ApiHandler[];
  readonly calls: readonly ServedCalls[];
  readonly start: StartAll<Pick<FeatureServices, Provided>>;

  private constructor(
    { apis, calls }: Pick<FeatureList<never>, 'apis' | 'calls'>,
    start: StartAll<Pick<FeatureServices, Provided>>,
  ) {
    this.apis = apis;
    this.calls = calls;
    this.start = start;
  }

  with<Provides extends ServiceName, Needs extends Provided>(
    feature: Feature<Provides, Needs>,
  ): FeatureList<Provided | Provides> {
    for (const { api } of feature.apis) {
      assert(!this.apis.some(other => other.api === api), `two features serve ${api.name}`);
    }
    const rows = { apis: [...this.apis, ...feature.apis], calls: this.calls.concat(feature.calls ?? []) };
    return new FeatureList(rows, (context, parts) => {
      const earlier = this.start(context, parts);
      const running = feature.start(context, { ...parts, ...earlier.services });
      return {
        services: { ...earlier.services, ...running.services } as Pick<FeatureServices, Provided | Provides>,
        features: [...earlier.features, running],
      };
    });
  }
}
