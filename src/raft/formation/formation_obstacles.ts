import type { Failure } from '../../model/failure.ts';
import type { NamedNodes } from '../named_nodes.ts';
import type { QuorumCore } from '../quorum_core.ts';
import type { VoterSurvey } from '../voters/voter_survey.ts';

/** Why a node without data belongs to no cluster yet. */
export interface Obstacles {
  readonly what: string;
  /** The problem at each address. */
  readonly missing: Readonly<Record<string, string>>;
}

const NEEDS_VOTERS = 'a new cluster needs every voter of controller.quorum.voters';
const NEEDS_NAMED =
  'a new cluster needs every node of controller.quorum.bootstrap.servers, reachable and without data';
const OTHERS_HAVE_DATA = 'this node has no data yet, but other voters have: it waits for their leader';
const WAITS_FOR_CONTROLLER = 'this broker has no data yet, and waits for the controllers to elect a leader';
const IS_NOT_NAMED =
  'this controller is not in controller.quorum.bootstrap.servers, and waits for a cluster of the nodes that are';

export function obstaclesOf(
  core: QuorumCore,
  parts: {
    readonly survey: VoterSurvey;
    /** Undefined if `controller.quorum.voters` has this node. */
    readonly named: NamedNodes | undefined;
    readonly missingData: Failure | undefined;
  },
): Obstacles {
  const { survey, named, missingData } = parts;
  const problems = named?.problems;
  if (problems === undefined) return absentVoters(survey, core.now(), { missingData, what: NEEDS_VOTERS });
  if (problems.size === 0 && survey.voters.has(core.local.id)) {
    return absentVoters(survey, core.now(), { missingData, what: NEEDS_NAMED });
  }
  const missing = Object.fromEntries(problems);
  if (core.localVoter.endpoints.length === 0) return { what: WAITS_FOR_CONTROLLER, missing };
  return { what: problems.size > 0 ? NEEDS_NAMED : IS_NOT_NAMED, missing };
}

function absentVoters(
  survey: VoterSurvey,
  nowMs: number,
  { missingData, what }: { readonly missingData: Failure | undefined; readonly what: string },
): Obstacles {
  const absent = survey.others.filter(voter => !survey.isBlank(voter, nowMs));
  const othersHaveData = absent.some(voter => survey.hasData(voter, nowMs));
  const missing = absent.map(voter => {
    const { host, port } = voter.endpoints[0]!;
    return [`${voter.key.id}@${host}:${port}`, survey.obstacleOf(voter, nowMs)] as const;
  });
  return {
    what: missingData?.message ?? (othersHaveData ? OTHERS_HAVE_DATA : what),
    missing: Object.fromEntries(missing),
  };
}
