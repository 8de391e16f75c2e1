import { counted } from '../../../model/counted.ts';
import { asNodeId } from '../../../model/ids.ts';
import type { NodeSource } from '../../scrape_source.ts';
import { toleratedFailures } from '../../survival.ts';
import type { Rule } from './rule.ts';

/** The quorum, as a controller sees it that is no voter. */
export interface OutsiderView {
  readonly voters: number;
  /** The running controllers that are no voters, including this one. */
  readonly outsiders: number;
}

/** Undefined unless this node is a controller that follows the quorum without a vote. */
export function outsiderView({
  evidence,
  parts,
}: Pick<NodeSource, 'evidence' | 'parts'>): OutsiderView | undefined {
  const { controller, metadata, nodeId, quorum } = parts;
  const { isVoter, voters } = quorum.status;
  if (controller === undefined || isVoter || quorum.isReplacing || evidence.isMetadataStale) return undefined;
  const { brokers, controllers } = metadata.image.cluster;
  const others = evidence.nodes.filter(({ id, isFresh }) => {
    const registered = controllers.get(asNodeId(id));
    if (!isFresh || id === nodeId || registered === undefined || voters.has(registered.id)) return false;
    // A node that has given up the role keeps its old registration as a controller.
    return (brokers.get(registered.id) ?? registered).incarnationId === registered.incarnationId;
  });
  return { voters: voters.size, outsiders: others.length + 1 };
}

export const CONTROLLER_NOT_VOTER: Rule<{
  readonly nodeId: number;
  readonly outsider?: OutsiderView | undefined;
}> = {
  name: 'ControllerNotVoter',
  setting: 'controller.not.voter',
  health: 'yellow',
  find: ({ nodeId, outsider }) => {
    if (outsider === undefined) return [];
    const { outsiders, voters } = outsider;
    const [now, possible] = [toleratedFailures(voters), toleratedFailures(voters + outsiders)];
    if (now === possible) return [];
    return [
      {
        labels: { broker: String(nodeId) },
        value: now,
        summary: `Controller ${nodeId} runs, but is not a voter. The quorum survives ${now === 0 ? 'no failure' : counted(now, 'failure')} with its ${counted(voters, 'voter')}, and would survive ${possible} with all ${voters + outsiders} controllers. "odradek cluster add-controller ${nodeId}" makes controller ${nodeId} a voter.`,
        command: `odradek cluster add-controller ${nodeId}`,
      },
    ];
  },
};
