import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { type Disk, DiskError } from '../model/ports.ts';
import { SUPPORTED_KRAFT_VERSIONS } from '../raft/quorum_settings.ts';
import { matchesReplica } from '../raft/replica_key.ts';
import { BOOTSTRAP_SNAPSHOT } from '../raft/snapshots/snapshot_store.ts';
import { VoterSet } from '../raft/voters/voter_set.ts';
import { formatHostPort } from '../settings/address.ts';
import type { Configuration } from '../settings/configuration.ts';
import { backupPath, supersededPath } from './marks.ts';
import {
  bestCopy,
  clusterIdOf,
  type DisasterRecoveryReport,
  lastChangeOf,
  planDisasterRecovery,
} from './plan_disaster_recovery.ts';
import { findRunningNodes, type NetworkPorts } from './running_nodes.ts';
import { type NewStart, StoppedNode } from './stopped_node.ts';
import { type DisasterRecoveryInput, refusal, type Survivor } from './survivor.ts';

/*
 * Disaster recovery from the loss of the quorum, on the stopped nodes of one machine:
 *
 * 1. Lock and survey the directories (stopped_node.ts). Surveys of other machines come in files.
 * 2. Plan the new metadata from the surveys alone (plan_disaster_recovery.ts).
 * 3. Refuse if a node of the cluster runs (running_nodes.ts).
 * 4. Store the surveys as the input, rewrite the metadata and the cluster id, and remove the input. A repeated run
 *    plans from the stored input.
 *
 * The new cluster id fences the lost nodes: every request of the quorum and every registration carries it, in all
 * releases and in Kafka. Higher leader epochs fence their replication. broker/controllers/cluster_search.ts stops such
 * nodes, and controller/healing/after_disaster.ts leads the cluster back to full strength.
 */

type DisasterRecoveryPorts = NetworkPorts & { readonly disk: Disk };

export interface DisasterRecoveryRequest {
  /** `survey` only reads. `join` brings nodes with their logs into a cluster that was recovered without them. */
  readonly task: 'survey' | 'recover' | 'join';
  /** The nodes of this machine. Never empty. */
  readonly nodes: readonly Configuration[];
  /** The surveys of all survivors, if these are on several machines. */
  readonly saved: readonly Survivor[];
  readonly execute: boolean;
  readonly emptiesLost: boolean;
  /** Whether to continue although a process at a node's address does not say which cluster it belongs to. */
  readonly ignoresUnidentified: boolean;
}

interface Change {
  readonly clusterId: string;
  /** The folders for the old metadata. */
  readonly backups: readonly string[];
}

export type DisasterRecoveryOutcome =
  /** `intact`: the nodes are a majority of the voters. `finished`: they only have to be started. */
  | { readonly kind: 'surveyed' | 'intact' | 'finished'; readonly survivors: readonly Survivor[] }
  | ({ readonly kind: 'recovery'; readonly report: DisasterRecoveryReport } & Change)
  | ({ readonly kind: 'join' } & Change);

interface LocalNode {
  readonly node: StoppedNode;
  /** The node's state before any unfinished disaster recovery. */
  readonly own: Survivor;
  readonly storedInput: DisasterRecoveryInput | undefined;
}

export async function recoverFromDisaster(
  ports: DisasterRecoveryPorts,
  request: DisasterRecoveryRequest,
): Promise<DisasterRecoveryOutcome | Failure> {
  const nodes = request.nodes.map(configuration => new StoppedNode(ports.disk, configuration));
  const twice = repeated(nodes.map(({ id }) => id)) ?? repeated(request.saved.map(({ nodeId }) => nodeId));
  if (twice !== undefined) return refusal(`Node ${twice} is named twice: name each survivor once`);
  try {
    const local: LocalNode[] = [];
    for (const node of nodes) {
      const opened = (await node.lock()) ?? (await read(ports, node));
      if (failed(opened)) return opened;
      local.push(opened);
    }
    const survivors = local.map(({ own }) => own);
    if (request.task === 'survey') return { kind: 'surveyed', survivors };
    const due = local.filter(
      ({ storedInput, node, own }) => storedInput !== undefined || !node.awaitsStart(own.clusterId),
    );
    if (due.length === 0) {
      // The last run may have been killed before the removal of its input was durable.
      for (const { directory } of nodes) await ports.disk.syncDirectory(directory);
      return { kind: 'finished', survivors };
    }
    return await (request.task === 'join' ? join(ports, request, due) : recover(ports, request, local));
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return new Failure(Errors.KAFKA_STORAGE_ERROR, `${error.message}. Fix that, and repeat the command`);
  } finally {
    for (const node of nodes) node.release();
  }
}

const repeated = (ids: readonly number[]) => ids.find((id, at) => ids.indexOf(id) !== at);
const surveyOf = ({ survivors }: DisasterRecoveryInput, { id }: StoppedNode) =>
  survivors.find(({ nodeId }) => nodeId === id);

async function read({ random }: DisasterRecoveryPorts, node: StoppedNode): Promise<LocalNode | Failure> {
  const storedInput = node.storedInput();
  if (failed(storedInput)) return storedInput;
  const own = storedInput === undefined ? await node.survey(random) : surveyOf(storedInput, node);
  if (failed(own)) return own;
  if (own !== undefined && node.hasDirectoriesOf(own)) return { node, own, storedInput };
  return refusal(
    `The recovery of ${node.directory} began with another node.id or log.dirs: finish it with those`,
  );
}

async function recover(
  ports: DisasterRecoveryPorts,
  request: DisasterRecoveryRequest,
  local: readonly LocalNode[],
): Promise<DisasterRecoveryOutcome | Failure> {
  const begun = local.find(({ storedInput }) => storedInput !== undefined)?.storedInput;
  if (begun?.isJoin === true)
    return refusal('This node began to join a recovered cluster: repeat the command with --join');
  const survivors =
    begun?.survivors ?? (request.saved.length > 0 ? request.saved : local.map(({ own }) => own));
  const input = begun ?? { survivors, emptiesLost: request.emptiesLost };
  const plan = planDisasterRecovery(input);
  const newId = failed(plan) ? undefined : plan.clusterId;
  const running = await checkNobodyRuns(ports, request, { survivors, newId });
  if (running !== undefined) return running;
  if (failed(plan)) return plan;
  const due = local.filter(({ own }) => own.clusterId !== newId);
  if (due.length === 0) return { kind: 'finished', survivors };
  const unfit = due.map(each => checkFits(each, input)).find(failed);
  if (unfit !== undefined) return unfit;
  if (begun === undefined && hasQuorum(survivors)) return { kind: 'intact', survivors };
  return {
    kind: 'recovery',
    report: plan.report,
    ...(await change(ports, request, { due, input, start: plan })),
  };
}

/** Checks that the node is in the state from which the disaster recovery was planned. */
function checkFits({ storedInput, node, own }: LocalNode, input: DisasterRecoveryInput): Failure | undefined {
  const planned = surveyOf(input, node);
  if (planned === undefined) {
    return refusal(
      `Node ${node.id} is not among the survivors of this recovery. --with needs the files of all survivors, this one included. If the recovery has begun, finish it without this node, and add the node with --join`,
    );
  }
  const state = ({ clusterId, logs, metadata }: Survivor) =>
    [
      clusterId,
      metadata?.end.offset,
      ...logs.filter(({ end }) => end.offset > 0n).map(({ end }) => end.offset),
    ].join();
  if (state(planned) !== state(own) || !node.hasDirectoriesOf(planned)) {
    return refusal(
      `Node ${node.id} has changed since it was saved. Repeat --save; if other survivors are recovered already, start them and use --join`,
    );
  }
  if (storedInput !== undefined || !node.isSuperseded) return undefined;
  return refusal(
    `The cluster was already recovered without node ${node.id}: --join adds the node to it. If that cluster is lost too, delete ${supersededPath(node.directory)} and repeat the command`,
  );
}

/** Whether the survivors can elect a leader as they are. */
function hasQuorum(survivors: readonly Survivor[]): boolean {
  const voters = bestCopy(survivors)?.metadata?.voters ?? [];
  const able = survivors.filter(survivor => {
    const { clusterId, directories, endpoints, metadata, nodeId } = survivor;
    if (clusterId === undefined || endpoints.length === 0 || metadata === undefined) return false;
    if (metadata.damage !== undefined || lastChangeOf([survivor]) >= metadata.end.offset) return false;
    return voters.some(({ key }) => matchesReplica(key, { id: nodeId, directoryId: directories[0]!.id }));
  });
  return able.length > voters.length / 2;
}

async function checkNobodyRuns(
  ports: DisasterRecoveryPorts,
  { ignoresUnidentified, nodes }: DisasterRecoveryRequest,
  { survivors, newId }: { readonly survivors: readonly Survivor[]; readonly newId: string | undefined },
): Promise<Failure | undefined> {
  const clusterId = clusterIdOf(survivors);
  for (const { address, answer } of await findRunningNodes(
    ports,
    nodes[0]!.settings,
    bestCopy(survivors)?.metadata,
  )) {
    if (answer === undefined || failed(answer)) {
      if (ignoresUnidentified) continue;
      const why = answer?.message ?? 'it is Kafka, or an early release';
      return refusal(
        `The quorum may be alive: a process listens at ${address}, but does not identify itself (${why}). Stop it. If it is no node of this cluster, use --ignore-unidentified`,
      );
    }
    if (answer.clusterId === undefined || answer.clusterId === newId) continue;
    if (clusterId === undefined || answer.clusterId === clusterId) {
      return refusal(
        `Node ${answer.nodeId} of the cluster answers at ${address}. If a quorum is left, no recovery is needed: start the stopped nodes. Otherwise stop all survivors, and recover them together`,
      );
    }
    if (answer.formerClusterIds.includes(clusterId)) {
      return refusal(
        `The cluster was already recovered, and its quorum answers at ${address}. A second recovery would split it: use --join, or start this node with empty log directories`,
      );
    }
  }
  return undefined;
}

async function join(
  ports: DisasterRecoveryPorts,
  request: DisasterRecoveryRequest,
  due: readonly LocalNode[],
): Promise<DisasterRecoveryOutcome | Failure> {
  const survivors = due.map(({ own }) => own);
  const { settings } = due[0]!.node;
  const running = await findRunningNodes(ports, settings, bestCopy(survivors)?.metadata);
  for (const { endpoint, isController, answer } of running) {
    if (!isController || failed(answer) || answer?.clusterId === undefined) continue;
    const { clusterId, formerClusterIds, nodeId } = answer;
    if (survivors.every(each => each.clusterId === clusterId)) return { kind: 'finished', survivors };
    if (!survivors.every(each => each.nodeId !== nodeId && formerClusterIds.includes(each.clusterId ?? '')))
      continue;
    // With another node as its only voter, the node can only follow, whatever controller.quorum.voters says.
    const endpoints = [
      { name: settings.controllerListenerNames[0]!, host: endpoint.host, port: endpoint.port },
    ];
    const voter = {
      key: { id: nodeId, directoryId: undefined },
      endpoints,
      supportedVersions: SUPPORTED_KRAFT_VERSIONS,
    };
    const start = {
      clusterId,
      snapshot: { id: BOOTSTRAP_SNAPSHOT, voters: new VoterSet([voter]), values: [] },
      kept: new Set(survivors.flatMap(({ logs }) => logs)),
      report: { formerClusterId: clusterIdOf(survivors) },
    };
    const input = { survivors, emptiesLost: false, isJoin: true };
    return { kind: 'join', ...(await change(ports, request, { due, input, start })) };
  }
  const tried = [...settings.quorumVoters, ...settings.quorumBootstrapServers].map(formatHostPort);
  return refusal(
    `No controller at ${tried.join(', ')} belongs to a cluster that was recovered from this node's. Start the recovered nodes first`,
  );
}

async function change(
  { clock }: DisasterRecoveryPorts,
  { execute }: DisasterRecoveryRequest,
  {
    due,
    input,
    start,
  }: { readonly due: readonly LocalNode[]; readonly input: DisasterRecoveryInput; readonly start: NewStart },
): Promise<Change> {
  if (execute) {
    // All inputs come first: a node that is done no longer has the state from which the others are planned.
    for (const { node } of due) await node.begin(input);
    for (const { node } of due) await node.rewrite(surveyOf(input, node)!, start, clock.nowMs());
  }
  const { clusterId } = start;
  return { clusterId, backups: due.map(({ node }) => backupPath(node.directory, clusterId)) };
}
