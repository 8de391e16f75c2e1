import type { BrokerParts } from '../../broker/broker_parts.ts';
import type { NodeCondition } from '../../handlers/cluster/health_reports.ts';
import type { Finding } from '../alerts/alert.ts';
import { findingsOf, type Rule, ruleSettings } from '../alerts/rules/rule.ts';

/** The findings of the rules that affect health. They count at once, and even if their alerts are off or silenced. */
export function conditionsOf<View>(
  rules: readonly Rule<View>[],
  view: View,
  parts: BrokerParts,
): NodeCondition[] {
  return rules.flatMap(({ find, health, name, setting }) => {
    if (health === undefined) return [];
    const { findings = [] } = findingsOf(find(view, ruleSettings(parts.node.current, { setting }).threshold));
    return findings
      .filter(finding => finding.health !== 'green')
      .map(finding => ({
        name,
        isRed: (finding.health ?? health) === 'red',
        text: withMachine(finding, parts).summary,
        command: finding.command,
      }));
  });
}

/** The leader of the quorum still counts a lost directory as a voter for some seconds, so only its node can tell. */
export function voterConditions({ nodeId, quorum }: BrokerParts): NodeCondition[] {
  if (!quorum.isReplacing) return [];
  const text = `Controller ${nodeId} has a new directory and is not a voter yet. Do not stop another controller until controller ${nodeId} is a voter.`;
  return [{ name: 'VoterReplacing', isRed: false, text, command: 'odradek cluster quorum' }];
}

/** Names this node's machine in a finding: `broker.machine`, or else the host of its first listener. */
export function withMachine(finding: Finding, { metadata, nodeId }: BrokerParts): Finding {
  const { brokers, controllers } = metadata.image.cluster;
  const broker = brokers.get(nodeId);
  const machine = broker?.machine ?? (broker ?? controllers.get(nodeId))?.listeners[0]?.host;
  if (!machine) return finding;
  return { ...finding, summary: `${finding.summary.replace(/\.$/, '')}. Node ${nodeId} runs on ${machine}.` };
}
