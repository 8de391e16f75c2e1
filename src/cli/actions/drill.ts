import { randomUUID } from 'node:crypto';
import process from 'node:process';
import { deleteTopics } from '../../client/admin/topics.ts';
import { ClusterClient } from '../../client/cluster_client.ts';
import { LOCAL_HOST } from '../../cluster/local_layout.ts';
import { ThrowawayCluster } from '../../cluster/throwaway_cluster.ts';
import { NodeClock } from '../../io/node_clock.ts';
import { NodeNetwork } from '../../io/node_network.ts';
import { NodeRandom } from '../../io/node_random.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { judgeSingleLosses } from '../../monitor/judge_cluster.ts';
import type { CommandContext } from '../command_context.ts';
import type { ConnectionOptions } from '../connection/read_client_settings.ts';
import { showVerdict, stepPrinter } from '../drill/drill_report.ts';
import { DrillRun } from '../drill/drill_run.ts';
import { runFaults } from '../drill/fault_steps.ts';
import { moveLeaders } from '../drill/leader_moves.ts';
import { readLayout } from '../drill/read_layout.ts';
import { PATIENCE_MS } from '../drill/workload.ts';
import { ExitCode, Misuse } from '../exit_codes.ts';
import { parsePairs } from '../input/parse.ts';
import type { Action } from '../run_action.ts';
import { NoteLogger } from '../terminal_context.ts';

interface Options extends ConnectionOptions {
  readonly override: readonly string[];
}

const INTERRUPTED = new Failure(Errors.UNKNOWN_SERVER_ERROR, 'The drill was interrupted');
/** Only these timeouts tell a client that a broker is paused. */
const TIMEOUTS = { requestTimeoutMs: 3_000, connectTimeoutMs: 1_000, apiTimeoutMs: PATIENCE_MS } as const;
/** These settings would point the faults at other data or other nodes than the drill's own. */
const OWN_SETTINGS =
  /dirs?$|listeners$|^controller\.quorum\.(voters|bootstrap)|^(node\.id|broker\.id|process\.roles|num\.brokers|backup\.(url|topics))$/;

/** Only the command line selects a running cluster: the environment and the default profile do not. */
export const drill: Action<[], Options> = async (context, _args, options) => {
  const { bootstrapServer, commandConfig, override, profile, X } = options;
  if ((bootstrapServer ?? profile ?? commandConfig ?? X[0]) === undefined)
    return await drillThrowaway(context, override);
  if (override.length > 0)
    return new Misuse('--override is for the throwaway cluster: leave out -B, -X and --profile');
  return await drillRunning(context);
};

async function drillThrowaway(
  context: CommandContext,
  overrides: readonly string[],
): Promise<number | Failure> {
  const settings = parsePairs(overrides, '--override');
  if (failed(settings)) return settings;
  const own = Object.keys(settings).find(key => OWN_SETTINGS.test(key.trim()));
  if (own !== undefined) return new Misuse(`--override cannot change ${own}, which the drill chooses itself`);
  cleanUpOnSignals(context);
  const cluster = await ThrowawayCluster.prepare(overrides);
  if (failed(cluster)) return cluster;
  context.note(`Three throwaway brokers start in ${cluster.folder}. The drill takes about a minute.`);
  // Lost connections are the purpose here.
  const logger = new NoteLogger(() => {});
  const client = new ClusterClient({
    ports: { clock: new NodeClock(), random: new NodeRandom(), network: new NodeNetwork(logger), logger },
    bootstrapServers: cluster.nodes.map(({ port }) => ({ host: LOCAL_HOST, port })),
    clientId: 'odradek-drill',
    timeouts: TIMEOUTS,
  });
  const run = new DrillRun(client, stepPrinter(context.output));
  const work = async () =>
    (await cluster.startAll()) ?? (await client.connect(PATIENCE_MS)) ?? (await runFaults(run, cluster));
  const failure = await untilInterrupted(context, work());
  run.stop();
  client.close();
  const keepsFiles = !run.hasPassed || (failure !== undefined && failure !== INTERRUPTED);
  await cluster.remove({ keepsFiles });
  if (failure === undefined) await showVerdict(context.output, run);
  if (keepsFiles) context.note(`The logs and the data of the brokers are kept in ${cluster.folder}.`);
  return failure ?? (run.hasPassed ? ExitCode.ok : ExitCode.failed);
}

async function drillRunning(context: CommandContext): Promise<number | Failure> {
  const client = await context.connect();
  if (failed(client)) return client;
  const layout = await readLayout(client);
  if (failed(layout)) return layout;
  cleanUpOnSignals(context);
  const topic = `odradek-drill-${randomUUID().slice(0, 8)}`;
  const run = new DrillRun(client, stepPrinter(context.output));
  const failure = await untilInterrupted(context, moveLeaders(run, topic, layout.machinesInService));
  run.stop();
  const deleted = await deleteTopics(client, [topic], { purge: true });
  const kept = failed(deleted) ? deleted : deleted[0]?.failure;
  if (kept !== undefined && kept.code !== Errors.UNKNOWN_TOPIC_OR_PARTITION)
    context.note(`odradek: The topic ${topic} may be left, and can be deleted: ${kept.message}`);
  if (failure !== undefined) return failure;
  await showVerdict(context.output, run, {
    singleLosses: judgeSingleLosses(layout.state),
    caveats: layout.caveats,
  });
  return run.hasPassed ? ExitCode.ok : ExitCode.failed;
}

/** A closed terminal must not leave a paused broker or the drill's topic behind. */
function cleanUpOnSignals(context: CommandContext): void {
  context.handleInterrupts();
  process.once('SIGHUP', () => process.emit('SIGTERM'));
}

function untilInterrupted(
  { interrupted }: CommandContext,
  work: Promise<Failure | undefined>,
): Promise<Failure | undefined> {
  return Promise.race([work, interrupted.then(() => INTERRUPTED)]);
}
