import { moveLimit } from '../../admin/move_limit.ts';
import { ALL_ACLS, listAcls } from '../../client/admin/acls.ts';
import { describeCluster, describeLogDirs, describeQuorum } from '../../client/admin/cluster.ts';
import { listReassignments } from '../../client/admin/reassignments.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import { counted } from '../../model/counted.ts';
import { ERROR_NAMES, type ErrorCode, Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asNodeId } from '../../model/ids.ts';
import { ANONYMOUS } from '../../model/principal.ts';
import { wait } from '../../model/wait.ts';
import { partitionHealth } from '../../monitor/partition_health.ts';
import { formatHostPort, isLoopback } from '../../settings/address.ts';
import type { CommandContext } from '../command_context.ts';
import { ExitCode, Misuse } from '../exit_codes.ts';
import { allTopics } from '../find_topics.ts';
import { type Health, type HealthFacts, judgeHealth } from '../health_verdict.ts';
import { minInSync } from '../min_in_sync.ts';
import { facts as factsBlock, text } from '../output/blocks.ts';
import type { Action } from '../run_action.ts';

interface Options {
  readonly watch?: boolean;
  readonly exitWhenHealthy?: boolean;
}

const WATCH_MS = 1_000;
/** A broker or controller that has not answered after this time counts as unreachable. */
const PROBE_MS = 3_000;
/** After these errors it is not known whether there is an active controller. After others, none has answered in time. */
const QUORUM_UNKNOWN: ReadonlySet<ErrorCode> = new Set([
  Errors.UNSUPPORTED_VERSION,
  Errors.CLUSTER_AUTHORIZATION_FAILED,
]);

export const clusterHealth: Action<[], Options> = async (context, _args, options) => {
  const { exitWhenHealthy = false, watch = false } = options;
  if (exitWhenHealthy && !watch) return new Misuse('--exit-when-healthy needs --watch');
  const client = await context.connect();
  if (failed(client)) return client;
  context.handleInterrupts();
  let isInterrupted = false;
  void context.interrupted.then(() => {
    isInterrupted = true;
  });
  let before = '';
  for (;;) {
    const found = await look(client);
    if (failed(found) && !watch) return found;
    const health: Health = failed(found)
      ? { verdict: 'red', reasons: [{ verdict: 'red', what: 'NoAnswer', text: found.message }] }
      : judgeHealth(found);
    const shown = JSON.stringify(health);
    if (shown !== before) await show(context, health, found);
    before = shown;
    const isDone = !watch || isInterrupted || (exitWhenHealthy && health.verdict === 'green');
    if (isDone) return health.verdict === 'green' ? ExitCode.ok : ExitCode.unhealthy;
    await Promise.race([wait(client.ports.clock, WATCH_MS), context.interrupted]);
  }
};

async function show(
  { output }: CommandContext,
  { reasons, verdict }: Health,
  facts: HealthFacts | Failure,
): Promise<void> {
  const { paint } = output;
  const paints = { green: paint.good, yellow: paint.warning, red: paint.bad };
  const partitions = failed(facts) ? [] : facts.topics.flatMap(topic => topic.partitions);
  const health = partitions.map(partition => partitionHealth(partition, 1));
  const brokers = failed(facts) ? [] : facts.brokers;
  const summary = {
    brokers: brokers.length,
    brokersServing: brokers.filter(({ isFenced, isReachable }) => !isFenced && isReachable).length,
    topics: failed(facts) ? 0 : facts.topics.length,
    partitions: partitions.length,
    leaderless: health.filter(({ isOffline }) => isOffline).length,
    underReplicated: health.filter(({ isUnderReplicated }) => isUnderReplicated).length,
  };
  await output.show(
    { verdict, ...summary, reasons },
    factsBlock([
      ['Health', paints[verdict](verdict)],
      ['Brokers', `${summary.brokersServing} of ${summary.brokers} serve`],
      ['Partitions', `${summary.partitions} in ${counted(summary.topics, 'topic')}`],
      ['Without a leader', summary.leaderless],
      ['Under-replicated', summary.underReplicated],
    ]),
    ...(reasons.length === 0
      ? []
      : [
          text(reasons.map(reason => `${paints[reason.verdict](reason.verdict)}: ${reason.text}`).join('\n')),
        ]),
  );
}

/** Collects the state of the cluster from the brokers. */
async function look(client: ClusterClient): Promise<HealthFacts | Failure> {
  const [cluster, topics] = await Promise.all([describeCluster(client), allTopics(client)]);
  if (failed(cluster)) return cluster;
  if (failed(topics)) return topics;
  const dirs = await Promise.all(
    cluster.brokers.map(async ({ brokerId: id, isFenced, machine }) => ({
      id,
      machine,
      isFenced,
      found: isFenced ? undefined : await inTime(client, describeLogDirs(client, asNodeId(id), [])),
    })),
  );
  const minimums = await minInSync(
    client,
    topics.map(({ name }) => name),
  );
  const openListeners = await findOpen(client, cluster.brokers);
  // The active controller answers these. Without one they wait, and so would every later request to the same broker.
  const [quorum, moves, limit] = await Promise.all([
    inTime(client, describeQuorum(client)),
    inTime(client, listReassignments(client)),
    inTime(client, moveLimit(client)),
  ]);
  const moving = new Map(failed(moves) ? [] : moves?.map(move => [partitionKey(move), move]));
  return {
    hasActiveController: failed(quorum) ? QUORUM_UNKNOWN.has(quorum.code) : (quorum?.leaderId ?? -1) >= 0,
    brokers: dirs.map(({ found, id, isFenced, machine }) => ({
      id,
      machine,
      isFenced,
      isReachable: isFenced || (found !== undefined && !failed(found)),
    })),
    voters: failed(quorum) || quorum === undefined ? undefined : votersOf(quorum),
    offlineLogDirectories: dirs.flatMap(({ found, id }) =>
      found === undefined || failed(found)
        ? []
        : found
            .filter(({ errorCode }) => errorCode !== Errors.NONE)
            .map(
              ({ errorCode, logDir }) =>
                `${logDir} of broker ${id} (${ERROR_NAMES.get(errorCode) ?? errorCode})`,
            ),
    ),
    openListeners,
    moveLimit: failed(limit) ? undefined : limit,
    topics: topics.map(({ name, partitions }) => ({
      name,
      minInsyncReplicas: minimums.get(name) ?? 1,
      partitions: partitions.map(({ isr, leader, partition, replicas }) => {
        const move = moving.get(partitionKey({ topic: name, partition }));
        const { adding = [], removing = [] } = move ?? {};
        return { leader, isr, replicas, addingReplicas: adding, removingReplicas: removing };
      }),
    })),
  };
}

/** The listeners that let this client do everything without a login, if other machines can reach them. */
async function findOpen(
  client: ClusterClient,
  brokers: readonly { readonly host: string; readonly port: number }[],
): Promise<string[]> {
  const reachable = brokers.filter(({ host }) => host !== '' && !isLoopback(host));
  if (client.hasSecurity || reachable.length === 0) return [];
  // Only the error matters, and there may be 100,000 ACLs.
  const acls = await listAcls(client, { ...ALL_ACLS, principal: ANONYMOUS });
  return failed(acls) && acls.code === Errors.SECURITY_DISABLED ? reachable.map(formatHostPort) : [];
}

/** @returns undefined if the answer does not come in time */
async function inTime<Answer>(client: ClusterClient, answer: Promise<Answer>): Promise<Answer | undefined> {
  return await Promise.race([answer, wait(client.ports.clock, PROBE_MS).then(() => undefined)]);
}

function votersOf({
  currentVoters,
  leaderId,
}: Exclude<Awaited<ReturnType<typeof describeQuorum>>, Failure>): HealthFacts['voters'] {
  const leader = currentVoters.find(({ replicaId }) => replicaId === leaderId);
  // Uses the leader's time, because the clock of this computer may differ.
  const nowMs = leader?.lastFetchTimestamp ?? -1n;
  return currentVoters.map(({ lastCaughtUpTimestamp, logEndOffset, replicaId }) => ({
    id: replicaId,
    behindMs: replicaId === leaderId || nowMs < 0n ? 0 : Number(nowMs - lastCaughtUpTimestamp),
    lag: leader === undefined || logEndOffset < 0n ? null : leader.logEndOffset - logEndOffset,
  }));
}
