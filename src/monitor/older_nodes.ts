import { featuresHeldBack } from '../metadata/capabilities.ts';
import type { ClusterImage } from '../metadata/image/cluster_image.ts';
import { listed } from '../model/counted.ts';
import { type HealthReason, MOST_SUBJECTS } from './health.ts';

/** Names the nodes whose release keeps a feature off. That is no fault, since every rolling upgrade has some. */
export function olderNodes({ brokers, votingControllers }: ClusterImage): HealthReason[] {
  const older = [...brokers.values(), ...votingControllers].filter(node => featuresHeldBack(node).length > 0);
  if (older.length === 0) return [];
  const ids = [...new Set(older.map(({ id }) => String(id)))];
  const features = [...new Set(older.flatMap(featuresHeldBack))];
  const [nodes, run, them] =
    ids.length === 1 ? ['Node', 'runs', 'this node'] : ['Nodes', 'run', 'these nodes'];
  return [
    {
      status: 'green',
      what: 'FeaturesHeldBack',
      count: ids.length,
      text: `${nodes} ${listed(ids, MOST_SUBJECTS)} ${run} a release that lacks features which need every node: ${features.join('; ')}. Upgrade or remove ${them}.`,
      subjects: ids.slice(0, MOST_SUBJECTS),
      command: 'odradek broker list',
    },
  ];
}
