/*
 * Compares what nodes report with what the simulator has done to them. Reports come from the HTTP routes that operators
 * use. Simulated time stands still while they are read.
 */
import type { Alert, Alerts } from '../../console/api/alerts.ts';
import type { Health } from '../../console/api/cluster.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';

/** A node's answers at `/health/ready`, `/api/v1/health` and `/api/v1/alerts`. */
export interface NodeReport {
  readonly isReady: boolean;
  readonly health: Health;
  readonly firing: readonly Alert[];
  readonly pending: readonly Alert[];
}

/** @returns what is wrong with a report */
type ReportCheck = (report: NodeReport, node: WorldNode, world: World) => string | undefined;

const READ_EVERY_MS = 1_000;
const REPORTED_WITHIN_MS = 60_000;

/** Longer than the time for which most rules must hold before they fire. */
const CALM_MS = 330_000;
const CALM_READ_EVERY_MS = 10_000;

/** Alerts about the workload's consumers, which really stop and fall behind. */
export const ABOUT_CLIENTS = /^(ConsumerGroup|Group|ShareRecords)/;
/** Alerts that report the events of the last ten minutes. */
const ABOUT_THE_PAST: ReadonlySet<string> = new Set(['ControllerElectionsTooMany', 'UncleanLeaderElection']);

/** @throws unless every running node says red now, and knows it if none of them is the active controller */
export async function demandRed(world: World): Promise<void> {
  const running = world.nodes.filter(({ isServing }) => isServing);
  const hasController = running.some(({ id, services }) => services!.quorum.leaderAndEpoch.leaderId === id);
  const problem = await findProblem(world, running, ({ health }) => {
    if (health.status !== 'red') return `its health is ${health.status}`;
    return hasController || health.controllerId < 0
      ? undefined
      : `it takes node ${health.controllerId} for the controller`;
  });
  if (problem !== undefined) throw new Error(`Truth: wrong report during an outage: ${problem}`);
}

/** Runs a repaired world for some minutes. @throws if a node reports a fault */
export async function demandCalm(world: World): Promise<void> {
  for (let ms = 0; ms < CALM_MS; ms += CALM_READ_EVERY_MS) {
    await world.runUntil(() => false, CALM_READ_EVERY_MS);
    const problem = await findProblem(world, world.nodes, showsNoFault);
    if (problem !== undefined) throw new Error(`Truth: false alarm in a calm cluster: ${problem}`);
  }
}

/**
 * Health and alerts name these brokers as dead, and no others.
 * @param mustFire false if the alerts wait for a minute before they fire
 */
export function showsDeadBrokers(dead: readonly WorldNode[], mustFire: boolean): ReportCheck {
  const listed = (ids: readonly unknown[]) => `[${ids.map(String).sort().join(', ')}]`;
  const expected = listed(dead.map(({ id }) => id));
  return ({ firing, health, pending }) => {
    const named = listed(health.reasons.find(({ what }) => what === 'BrokerDown')?.subjects ?? []);
    if (named !== expected) return `its health names the dead brokers ${named} instead of ${expected}`;
    if (health.status === 'green') return `its health is green although brokers ${expected} are dead`;
    const alerted = listed(
      [...firing, ...(mustFire ? [] : pending)]
        .filter(({ name }) => name === 'BrokerDown')
        .map(({ labels }) => labels['broker']),
    );
    return alerted === expected ? undefined : `BrokerDown fires for ${alerted} instead of ${expected}`;
  };
}

/** The exemptions under which a log may lose records that a backup has. */
const LOSSES = ['write caching', 'accepted loss', 'flipped bits', 'ruins'] as const;

/**
 * The node is ready, no alert fires, and the cluster is green. It is yellow only while leaders are not
 * back at their preferred replicas, which takes minutes.
 */
export const showsNoFault: ReportCheck = ({ firing, health, isReady }, { services }, world) => {
  const { coverage } = world;
  if (!isReady) return 'it is not ready';
  const fault = health.reasons.find(
    ({ status, what }) =>
      status !== 'green' && !(what === 'PreferredReplicaImbalance' && coverage.exempts('leaders elsewhere')),
  );
  if (fault !== undefined) return `its health says: ${fault.text}`;
  const partitions = [...services!.metadata.image.topics.all()].flatMap(topic => topic.partitions);
  const expected = partitions.every(({ leader, replicas }) => leader === replicas[0]) ? 'green' : 'yellow';
  if (health.status !== expected) return `its health is ${health.status} instead of ${expected}`;
  const isExempt = ({ name, nodeId }: Alert) => {
    if (name === 'PreferredReplicaImbalance')
      return expected === 'yellow' && coverage.exempts('leaders elsewhere');
    if (name === 'BackupGap') {
      const writer = world.node(nodeId!).services;
      if (writer === undefined) return false;
      const isPast = writer.backup!.status.gaps.every(({ timeMs }) => timeMs <= writer.clock.nowMs());
      const wasWrongClockTrusted =
        coverage.exemptions.has('agreeing clocks') || coverage.exemptions.has('short downtime');
      return isPast ? coverage.exempts('alert about the past') : wasWrongClockTrusted;
    }
    if (name === 'BackupDiffers')
      return LOSSES.some(loss => coverage.exemptions.has(loss)) && coverage.exempts('alert about the past');
    if (name === 'SchemasTopicDeleted') return coverage.exemptions.has('trash gave way');
    if (ABOUT_CLIENTS.test(name)) return coverage.exempts('alert about clients');
    return ABOUT_THE_PAST.has(name) && coverage.exempts('alert about the past');
  };
  const stale = firing.find(alert => !isExempt(alert));
  return stale && `${stale.name} still fires: ${stale.text}`;
};

/**
 * Runs the world until the reports of all these nodes pass the check at the same moment.
 * @throws if that takes too long
 */
export async function demandReports(
  world: World,
  nodes: readonly WorldNode[],
  check: ReportCheck,
): Promise<void> {
  const endMs = world.time.nowMs + REPORTED_WITHIN_MS;
  for (;;) {
    const problem = await findProblem(world, nodes, check);
    if (problem === undefined) return;
    if (world.time.nowMs >= endMs) {
      throw new Error(`Wrong report after ${REPORTED_WITHIN_MS / 1000} simulated seconds: ${problem}`);
    }
    await world.runUntil(() => false, READ_EVERY_MS);
  }
}

async function findProblem(
  world: World,
  nodes: readonly WorldNode[],
  check: ReportCheck,
): Promise<string | undefined> {
  for (const node of nodes) {
    try {
      const problem = node.isServing ? check(await readReport(node), node, world) : 'it does not serve';
      if (problem !== undefined) return `${node.name}: ${problem}`;
    } catch (error) {
      if (error instanceof LoginRequired) return error.message;
      throw error;
    }
  }
  return undefined;
}

/** A separate controller that has just started requires a login until it knows that the brokers require none. */
class LoginRequired extends Error {}

export async function readReport({ name, process }: WorldNode): Promise<NodeReport> {
  const app = await process!.node.httpApp();
  const read = async <Body>(path: string): Promise<Body> => {
    const response = await app.request(path);
    if (response.ok) return (await response.json()) as Body;
    const text = `${name} answers ${path} with ${response.status}: ${await response.text()}`;
    throw text.includes('does not know yet whether the brokers require a login')
      ? new LoginRequired(text)
      : new Error(text);
  };
  const { alerts } = await read<Alerts>('/api/v1/alerts');
  return {
    isReady: (await app.request('/health/ready')).ok,
    health: await read<Health>('/api/v1/health'),
    firing: alerts.filter(({ state }) => state === 'firing'),
    pending: alerts.filter(({ state }) => state === 'pending'),
  };
}
