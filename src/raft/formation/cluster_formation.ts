import type { VoteRequest, VoteResponse } from '../../messages/52_vote.ts';
import { DescribeCluster, type DescribeClusterResponse } from '../../messages/60_describe_cluster.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { NodeId } from '../../model/ids.ts';
import type { Endpoint } from '../../peers/peer_sender.ts';
import { askProcess } from '../../peers/who_answers.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { ForgottenVotes } from '../election/forgotten_votes.ts';
import { leaderEndpointOf } from '../election/quorum_state.ts';
import { metadataPartitionOf } from '../metadata_partition.ts';
import { NamedNodes } from '../named_nodes.ts';
import type { QuorumCore } from '../quorum_core.ts';
import type { QuorumIdentity } from '../quorum_identity.ts';
import { replicaKey, sameReplica } from '../replica_key.ts';
import { DYNAMIC_VERSION } from '../voters/kraft_upgrade.ts';
import type { VoterSet } from '../voters/voter_set.ts';
import { VoterSurvey } from '../voters/voter_survey.ts';
import { createCluster } from './create_cluster.ts';
import { type Obstacles, obstaclesOf } from './formation_obstacles.ts';

/*
 * How a cluster is created without a formatting step, and how a node without data joins one.
 *
 * A node is *blank* as long as its metadata directory has no cluster id. (Kafka's formatting tool writes one, and
 * such a directory follows Kafka's rules.) Every directory has an id of its own, which is durable before the quorum
 * starts. A node that lost its directory comes back with another directory id, which shows that it forgot its votes
 * and its records.
 *
 * **Creating a cluster.** The voters of `controller.quorum.voters` ask each other whether they have data
 * (voter_survey.ts). The one with the lowest id waits until every other voter has asked it, and so named its
 * directory id, and has answered that it has no data. Then it creates the cluster (create_cluster.ts) and starts an
 * election. A single voter does so at once. Without that setting the voters are all nodes of
 * `controller.quorum.bootstrap.servers` (named_nodes.ts), if this node is one of them and none has data.
 *
 * **Being called into a cluster.** A blank voter belongs to the cluster of a Vote or BeginQuorumEpoch request that
 * names its directory id, because only voters that it asked know this id. It votes and follows from then on, and
 * stores the cluster id together with the first records that it fetches. If the creator of the cluster loses its
 * directory before that, the voters are still blank and create another cluster. Their votes stay, so the epochs
 * continue.
 *
 * **A lost directory.** A voter that is blank although others have data fetches as an observer at first:
 *  - Under kraft.version 1 the voters in the log have its old directory id. So it can't vote, and can't help to elect
 *    a leader that lacks what it had acknowledged. It asks to replace the old directory (voter_upkeep.ts).
 *  - Under kraft.version 0 no other node can tell the new directory from the old one. So the voter fetches without
 *    its node id, and no leader counts what it has, until its forgotten votes can do no harm (forgotten_votes.ts).
 *
 * **Observers** that are blank ask the leader for the cluster id (DescribeCluster) before they fetch.
 *
 * A blank node with `initial.cluster.id` joins only the cluster that has this id, or had it before a disaster recovery.
 */

const NEVER = Number.POSITIVE_INFINITY;
const REPORT_INTERVAL_MS = 5_000;
/** `EndpointType` of DescribeCluster: the controllers. */
const CONTROLLERS = 2;
const NOT_AVAILABLE = { errorCode: Errors.BROKER_NOT_AVAILABLE, topics: [] } as const;

export class ClusterFormation {
  readonly #core: QuorumCore;
  readonly #identity: QuorumIdentity;
  readonly #missingData: Failure | undefined;
  readonly #survey: VoterSurvey;
  /** Undefined if `controller.quorum.voters` has this node. */
  readonly #named: NamedNodes | undefined;
  readonly #forgotten: ForgottenVotes;
  /** Called when the static voters take effect. */
  readonly #useStaticVoters: () => void;
  /** Whether the cluster id is durable. */
  #isMember: boolean;
  /** Whether leaders may count this node: its directory id shows what it may have forgotten, or nothing of that matters. */
  #isTrusted: boolean;
  #isCreating = false;
  #isAskingForFormerIds = false;
  #reportAtMs: number;

  constructor(
    core: QuorumCore,
    parts: {
      identity: QuorumIdentity;
      /** Why this node must not create a cluster: it had data, and may get it back. */
      missingData: Failure | undefined;
      staticVoters: VoterSet;
      /** Addresses of other nodes in the configuration. */
      known: readonly Endpoint[];
      isOwn: (endpoint: Endpoint) => boolean;
      useStaticVoters: () => void;
    },
  ) {
    this.#core = core;
    this.#identity = parts.identity;
    this.#missingData = parts.missingData;
    this.#survey = new VoterSurvey(core, parts.staticVoters);
    this.#forgotten = new ForgottenVotes(core);
    this.#useStaticVoters = parts.useStaticVoters;
    this.#isMember = parts.identity.clusterId !== undefined;
    this.#isTrusted = this.#isMember || !this.#isConfigured || this.#isDynamic;
    this.#reportAtMs = core.now() + REPORT_INTERVAL_MS;
    this.#named = this.#isConfigured ? undefined : new NamedNodes(core, parts.known, parts.isOwn);
  }

  /** Whether this node is one of the voters that can create a cluster. */
  get #isConfigured(): boolean {
    return this.#survey.voters.has(this.#core.local.id);
  }

  /** Whether the log contains the voters, with their directory ids. */
  get #isDynamic(): boolean {
    return this.#core.log.history.kraftVersion >= DYNAMIC_VERSION;
  }

  /** The node id to fetch with; -1 while a leader could mistake this node for the voter with the lost directory. */
  get replicaId(): number {
    return this.#isTrusted ? this.#core.local.id : -1;
  }

  /** Whether this node has never voted or stored anything that a new cluster could contradict. */
  get #canCreate(): boolean {
    const isNew = !this.#isMember && this.#missingData === undefined;
    return isNew && this.#isConfigured && this.#core.log.isEmpty;
  }

  /** Runs with every sync of the log: stores the cluster id together with the first records. */
  async sync(): Promise<Failure | undefined> {
    const { clusterId } = this.#core;
    if (this.#isDynamic) this.#isTrusted = true;
    if (this.#isMember || clusterId === undefined || !this.#isTrusted) return undefined;
    const failure = await this.#identity.adoptClusterId(clusterId);
    if (failure === undefined) this.#isMember = true;
    return failure;
  }

  /** Does what is due now; returns when it next has something to do. */
  advance(nowMs: number): number {
    if (this.#isMember || this.#isCreating) return NEVER;
    const askAtMs = Math.min(this.#askForClusterId(nowMs), this.#findVoters(nowMs));
    if (!this.#isConfigured) {
      this.#report(nowMs);
      return Math.min(askAtMs, this.#reportAtMs);
    }
    const { others } = this.#survey;
    if (this.#missingData !== undefined && others.length === 0) {
      this.#core.fatal(this.#missingData);
      return NEVER;
    }
    const isFirst = others.every(voter => voter.key.id > this.#core.local.id);
    if (this.#canCreate && isFirst && others.every(voter => this.#survey.isBlank(voter, nowMs))) {
      void this.#create();
      return NEVER;
    }
    this.#voteAgainIfHarmless(nowMs);
    this.#report(nowMs);
    return Math.min(this.#reportAtMs, askAtMs, this.#survey.advance(nowMs, this.#canCreate));
  }

  /** Without `controller.quorum.voters`: finds out which nodes can be the voters. */
  #findVoters(nowMs: number): number {
    if (this.#named === undefined || !this.#core.log.isEmpty) return NEVER;
    const askAtMs = this.#named.advance(nowMs);
    const voters = this.#core.localVoter.endpoints.length > 0 ? this.#named.voters(nowMs) : undefined;
    if (voters !== undefined && !voters.equals(this.#survey.voters)) this.#survey.voters = voters;
    return askAtMs;
  }

  async #create(): Promise<void> {
    this.#isCreating = true;
    const core = this.#core;
    const voters = this.#survey.votersWithDirectories;
    const clusterId = await createCluster(core, this.#identity, voters);
    this.#isCreating = false;
    if (failed(clusterId)) return core.fatal(clusterId);
    this.#isMember = true;
    this.#isTrusted = true;
    core.clusterId = clusterId;
    core.logger.info('a cluster was founded', {
      clusterId,
      voters: voters.voters.map(voter => voter.key.id),
    });
    core.saveElection();
    core.quorum.startElectionBy(core.now());
    core.wake();
  }

  /**
   * Answers a Vote request to a blank node.
   * @returns undefined when the request is to be handled as on any other node
   */
  handleVote(request: VoteRequest): MessageInput<typeof VoteResponse> | undefined {
    if (this.#isMember) return undefined;
    const partition = metadataPartitionOf(request.topics);
    if (partition === undefined) return undefined;
    const { replicaId, replicaDirectoryId } = partition;
    const isQuestion = request.clusterId === null && partition.preVote && partition.replicaEpoch === 0;
    if (isQuestion && this.#survey.noteQuestion(replicaId as NodeId, replicaDirectoryId)) {
      return this.#canCreate ? NOT_AVAILABLE : undefined;
    }
    // The other node may have found the voters earlier than this one.
    const isNew = this.#missingData === undefined && this.#core.log.isEmpty;
    if (isQuestion && this.#named !== undefined && isNew) return NOT_AVAILABLE;
    this.call(request.clusterId, request.voterId, partition.voterDirectoryId);
    // A node that may have forgotten its vote must not vote again.
    return this.#isTrusted ? undefined : NOT_AVAILABLE;
  }

  /** Joins the cluster of a request if the request names the directory of this node. */
  call(clusterId: string | null, voterId: number, directoryId: string): void {
    if (this.#isMember || this.#isCreating || clusterId === null) return;
    const isCalled = sameReplica(replicaKey(voterId, directoryId), this.#core.local);
    if (isCalled && (this.#core.log.isEmpty || this.#isDynamic)) {
      if (!this.#isExpected(clusterId)) {
        this.#refuse(clusterId);
        return;
      }
      if (this.#core.clusterId !== clusterId) this.#core.logger.info('called into a cluster', { clusterId });
      this.#core.clusterId = clusterId;
      this.#isTrusted = true;
    }
  }

  /** Asks the leader for the cluster id; returns when to ask again. */
  #askForClusterId(nowMs: number): number {
    const { quorum, requests, clusterId } = this.#core;
    const { state } = quorum;
    const lane = 'cluster';
    if (clusterId !== undefined || state.role !== 'follower') return NEVER;
    const readyAtMs = requests.readyAtMs(lane);
    if (nowMs < readyAtMs) return readyAtMs;
    const request = {
      includeClusterAuthorizedOperations: false,
      endpointType: CONTROLLERS,
      includeFencedBrokers: false,
    };
    const to = { lane, endpoint: leaderEndpointOf(state) };
    requests.send(to, DescribeCluster, request, answer => this.#handleClusterId(answer, to.endpoint), {
      minVersion: 1,
    });
    return NEVER;
  }

  #handleClusterId(answer: DescribeClusterResponse | Failure, endpoint: Endpoint): boolean {
    if (failed(answer) || answer.errorCode !== Errors.NONE || answer.clusterId === '') return false;
    if (!this.#isExpected(answer.clusterId)) {
      void this.#joinAfterDisaster(answer.clusterId, endpoint);
      return false;
    }
    this.#core.clusterId ??= answer.clusterId;
    return true;
  }

  #isExpected(clusterId: string): boolean {
    return clusterId === this.#core.clusterId || clusterId === (this.#identity.initialClusterId ?? clusterId);
  }

  async #joinAfterDisaster(clusterId: string, endpoint: Endpoint): Promise<void> {
    if (this.#isAskingForFormerIds) return;
    this.#isAskingForFormerIds = true;
    const answer = await askProcess(this.#core.peers, endpoint, this.#core.settings.requestTimeoutMs);
    this.#isAskingForFormerIds = false;
    if (failed(answer) || (answer !== undefined && answer.clusterId !== clusterId)) return;
    if (answer?.formerClusterIds.includes(this.#identity.initialClusterId!) !== true)
      return this.#refuse(clusterId);
    this.#core.clusterId ??= clusterId;
    this.#core.wake();
  }

  #refuse(clusterId: string): void {
    this.#core.fatal(
      new Failure(
        Errors.INCONSISTENT_CLUSTER_ID,
        `This node has no data and is meant for the cluster ${this.#identity.initialClusterId} (CLUSTER_ID, initial.cluster.id), but its controllers belong to the cluster ${clusterId}. Correct the addresses of the controllers; or, to join that cluster, correct or remove the id`,
      ),
    );
  }

  /** The high watermark or the durable end of the log moved. */
  committed(): void {
    this.#forgotten.committed();
  }

  /** Called after every change of the role. */
  transitioned(): void {
    this.#forgotten.transitioned();
  }

  #voteAgainIfHarmless(nowMs: number): void {
    const { clusterId } = this.#core;
    if (this.#isTrusted || clusterId === undefined || this.#isDynamic) return;
    if (!this.#forgotten.areHarmless(this.#survey, nowMs)) return;
    this.#core.logger.warn('this voter lost its directory, has caught up, and votes again', { clusterId });
    this.#isTrusted = true;
    void this.sync().then(failure => {
      if (failure !== undefined) return this.#core.fatal(failure);
      this.#useStaticVoters();
      this.#core.saveElection();
      this.#core.wake();
    });
  }

  /** The condition that a node without data waits for, with the problem at each address; undefined for none. */
  get waitsFor(): string | undefined {
    if (this.#isMember || this.#isCreating) return undefined;
    const { what, missing } = this.#obstacles;
    const list = Object.entries(missing).map(([name, why]) => `${name} (${why})`);
    return list.length === 0 ? what : `${what}: ${list.join('; ')}`;
  }

  #report(nowMs: number): void {
    if (nowMs < this.#reportAtMs) return;
    this.#reportAtMs = nowMs + REPORT_INTERVAL_MS;
    const { what, missing } = this.#obstacles;
    this.#core.logger.info(what, { missing });
  }

  get #obstacles(): Obstacles {
    return obstaclesOf(this.#core, {
      survey: this.#survey,
      named: this.#named,
      missingData: this.#missingData,
    });
  }
}
