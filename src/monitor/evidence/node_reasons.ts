import type { NodeCondition } from '../../handlers/cluster/health_reports.ts';
import { counted, listed } from '../../model/counted.ts';
import { type HealthReason, MOST_SUBJECTS } from '../health.ts';
import type { ClusterEvidence } from './cluster_evidence.ts';

const MOST_TEXTS = 3;

const SETTLING: HealthReason = {
  status: 'yellow',
  what: 'Recovering',
  count: 1,
  text: 'A node was silent or could not write a moment ago. It takes a few seconds to confirm that this is over.',
  subjects: [],
  command: 'odradek cluster health --watch',
};

/** The health reasons that follow from the reports of nodes, or from their absence. Their subjects are node ids. */
export function nodeReasons(
  { isMetadataStale, isSettling, nodes }: ClusterEvidence,
  ownId: number,
): HealthReason[] {
  const byName = new Map<string, (NodeCondition & { readonly id: number })[]>();
  for (const { conditions, id } of nodes) {
    for (const condition of conditions) {
      // The judgement of the cluster names this node's own failed directories.
      if (id === ownId && condition.name === 'OfflineLogDirectory') continue;
      if (!byName.has(condition.name)) byName.set(condition.name, []);
      byName.get(condition.name)!.push({ id, ...condition });
    }
  }
  const reasons = Array.from(byName, ([what, found]): HealthReason => {
    const ids = [...new Set(found.map(({ id }) => String(id)))];
    const texts = found.slice(0, MOST_TEXTS).map(({ text }) => text);
    if (found.length > MOST_TEXTS)
      texts.push(`Not listed: ${counted(found.length - MOST_TEXTS, 'more case')}.`);
    return {
      status: found.some(({ isRed }) => isRed) ? 'red' : 'yellow',
      what,
      count: ids.length,
      text: texts.join(' '),
      subjects: ids.slice(0, MOST_SUBJECTS),
      command: found[0]!.command,
      nodes: ids.map(Number),
    };
  });
  const unknown = nodes.filter(({ isUnknown }) => isUnknown).map(({ id }) => String(id));
  if (isMetadataStale) reasons.push(staleMetadata(ownId));
  if (unknown.length > 0) reasons.push(unknownNodes(unknown, ownId));
  return reasons.length === 0 && isSettling ? [SETTLING] : reasons;
}

function staleMetadata(ownId: number): HealthReason {
  return {
    status: 'yellow',
    what: 'MetadataStale',
    count: 1,
    text: `Node ${ownId} gets no metadata from a leader of the quorum, so its view of brokers and partitions may be out of date. Check that a majority of the controllers runs, and that node ${ownId} can reach them.`,
    subjects: [String(ownId)],
    command: 'odradek cluster quorum',
  };
}

function unknownNodes(ids: readonly string[], ownId: number): HealthReason {
  return {
    status: 'yellow',
    what: 'NodeStateUnknown',
    count: ids.length,
    text: `The state of ${ids.length === 1 ? 'node' : 'nodes'} ${listed(ids, MOST_SUBJECTS)} is unknown: node ${ownId} has no recent health report from ${ids.length === 1 ? 'that node' : 'those nodes'}. Check that all nodes run and can reach the active controller.`,
    subjects: ids.slice(0, MOST_SUBJECTS),
    command: 'odradek cluster quorum',
    nodes: ids.map(Number),
  };
}
