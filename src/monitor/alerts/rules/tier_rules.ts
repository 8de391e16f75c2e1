import type { BrokerParts } from '../../../broker/broker_parts.ts';
import { counted } from '../../../model/counted.ts';
import { tierLocation } from '../../../settings/tier_settings.ts';
import type { Finding } from '../alert.ts';
import type { Rule } from './rule.ts';

interface TierProblem {
  readonly topic: string;
  readonly partition: string;
  readonly text: string;
}

/** The input of the rules about tiered storage. */
export interface TierView {
  readonly stalled: TierProblem[];
  readonly unreadable: TierProblem[];
}

export function tierView({ node, replicas }: Pick<BrokerParts, 'node' | 'replicas'>): TierView {
  const view: TierView = { stalled: [], unreadable: [] };
  const location = tierLocation(node.current);
  for (const replica of replicas.partitions()) {
    if (!replica.config.remoteStorageEnable && !replica.config.remoteLogDeleteOnDisable) continue;
    const { config, isOffline, log, name: partition, topic } = replica;
    const status = isOffline ? undefined : log?.tiering.remote?.status;
    const text = typeof location === 'string' && config.remoteStorageEnable ? location : status?.work.problem;
    if (text !== undefined) view.stalled.push({ topic, partition, text });
    if (status?.readProblem !== undefined)
      view.unreadable.push({ topic, partition, text: status.readProblem });
  }
  return view;
}

/** One alert for a broker, since a store fails for all partitions at once. */
function findings(
  nodeId: number,
  problems: readonly TierProblem[] | undefined,
  describe: (partitions: string) => string,
): Finding[] {
  if (problems === undefined) return [];
  return problems.slice(0, 1).map(({ partition, text, topic }) => ({
    labels: { broker: String(nodeId) },
    value: problems.length,
    summary: `Broker ${nodeId} ${describe(counted(problems.length, 'partition'))}. ${partition}: ${text}`,
    command: `odradek topic describe ${topic}`,
  }));
}

export const TIER_RULES: readonly Rule<{ readonly nodeId: number; readonly tier?: TierView }>[] = [
  {
    name: 'TierStalled',
    setting: 'tier.stalled',
    health: 'yellow',
    find: ({ nodeId, tier }) =>
      findings(
        nodeId,
        tier?.stalled,
        partitions => `can't copy or delete the tiered segments of ${partitions}, so its disk may fill up`,
      ),
  },
  {
    name: 'TierUnreadable',
    setting: 'tier.unreadable',
    health: 'yellow',
    find: ({ nodeId, tier }) =>
      findings(
        nodeId,
        tier?.unreadable,
        partitions => `can't read the remote records of ${partitions}, so consumers of old offsets wait`,
      ),
  },
];
