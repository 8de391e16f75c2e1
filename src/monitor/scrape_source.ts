import type { BrokerParts } from '../broker/broker_parts.ts';
import type { Clock } from '../model/ports.ts';
import type { RecentHistogram } from '../model/recent_histogram.ts';
import type { ClusterEvidence } from './evidence/cluster_evidence.ts';
import type { MetadataWatch } from './metadata_watch.ts';
import type { ProcessFacts } from './process_facts.ts';
import type { Sampler } from './sampler.ts';

/** The source of metrics before the node has started. */
export interface ScrapeSource {
  readonly clock: Clock;
  readonly facts: ProcessFacts;
  readonly sampler: Sampler;
  /** Time that each sync of the disk took, in microseconds; undefined if it is not measured. */
  readonly syncTimes: RecentHistogram | undefined;
}

/** The source of metrics and alerts once the node has started. */
export interface NodeSource extends ScrapeSource {
  readonly parts: BrokerParts;
  readonly watch: MetadataWatch;
  readonly evidence: ClusterEvidence;
}

/** Whether this node has the active controller. Metrics and alerts of the whole cluster come from this node only. */
export function isActiveController({ parts }: NodeSource): boolean {
  return parts.controller?.isActive === true;
}
