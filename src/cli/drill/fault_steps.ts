/* The steps of a drill on a throwaway cluster. */

import process from 'node:process';
import { describeQuorum, electLeaders } from '../../client/admin/cluster.ts';
import { deleteTopics } from '../../client/admin/topics.ts';
import { undeleteTopic } from '../../client/admin/trash.ts';
import { commitOffsets, fetchOffsets } from '../../client/group/group_offsets.ts';
import type { ThrowawayCluster } from '../../cluster/throwaway_cluster.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asOffset } from '../../model/ids.ts';
import type { DrillRun } from './drill_run.ts';
import { loseEverything } from './total_loss.ts';
import type { Workload } from './workload.ts';

const TOPIC = 'drill';
const DELETED_TOPIC = 'drill-deleted';
const TRANSFERS_TOPIC = 'drill-transfers';
const GROUP = 'drill';
const SIZE = { partitionCount: 6, replicationFactor: 3 } as const;
/** Clients write for this long in each state of the cluster. */
const WRITE_MS = 2_000;

interface Fault {
  readonly step: string;
  readonly victim: 'leader' | 'controller';
  begin(id: number): Promise<void> | void;
  end(id: number): Promise<Failure | undefined> | undefined;
}

function faultsOf(cluster: ThrowawayCluster): Fault[] {
  const kill = (id: number) => cluster.kill(id);
  const start = (id: number) => cluster.start(id);
  const pause: Fault = {
    step: 'pause a leader',
    victim: 'leader',
    begin: id => cluster.signal(id, 'SIGSTOP'),
    end: id => void cluster.signal(id, 'SIGCONT'),
  };
  return [
    { step: 'kill a leader', victim: 'leader', begin: kill, end: start },
    // Windows has no signal that pauses a process.
    ...(process.platform === 'win32' ? [] : [pause]),
    { step: 'wipe a disk', victim: 'leader', begin: id => cluster.wipe(id), end: start },
    { step: 'kill the controller', victim: 'controller', begin: kill, end: start },
  ];
}

export async function runFaults(run: DrillRun, cluster: ThrowawayCluster): Promise<Failure | undefined> {
  const workload = await run.load(TOPIC, SIZE);
  if (failed(workload)) return workload;
  await run.step('no fault', workload, async () => (await run.pause(WRITE_MS)) ?? (await untilGreen(run)));
  for (const fault of faultsOf(cluster))
    await run.step(fault.step, workload, () => endure(run, workload, fault));
  if (!run.hasPassed) return undefined;
  const deleted = await run.load(DELETED_TOPIC, SIZE);
  if (failed(deleted)) return deleted;
  await run.step('delete and restore a topic', deleted, () => deleteAndUndelete(run, deleted));
  if (!run.hasPassed) return undefined;
  await workload.finish();
  const transfers = await run.load(TRANSFERS_TOPIC, SIZE);
  if (failed(transfers)) return transfers;
  await run.step(
    'lose all, restore a backup',
    transfers,
    async () => (await loseEverything(run, transfers, cluster)) ?? (await untilGreen(run)),
  );
  return undefined;
}

/** The fault lasts until health has shown it and clients have written without the broker. */
async function endure(run: DrillRun, workload: Workload, fault: Fault): Promise<Failure | undefined> {
  const id = await findVictim(run, fault);
  if (failed(id)) return id;
  await fault.begin(id);
  await run.pause(WRITE_MS);
  await workload.settle();
  const unnoticed = await run.until(
    `Health did not show the loss of broker ${id}`,
    async () => ((await run.askHealth())?.verdict ?? 'green') !== 'green',
  );
  const stayedDown = await Promise.race([fault.end(id), untilGreen(run)]);
  return unnoticed ?? stayedDown ?? (await untilGreen(run));
}

async function findVictim(run: DrillRun, { victim }: Fault): Promise<number | Failure> {
  const quorum = await describeQuorum(run.client);
  if (failed(quorum)) return quorum;
  if (victim === 'controller') return quorum.leaderId;
  const partitions = await run.partitionsOf(TOPIC);
  if (failed(partitions)) return partitions;
  // The controller has a step of its own.
  return (
    partitions.find(({ leader }) => leader >= 0 && leader !== quorum.leaderId)?.leader ?? quorum.leaderId
  );
}

async function untilGreen(run: DrillRun): Promise<Failure | undefined> {
  let cause = '';
  const overdue = await run.until('Health did not turn green', async () => {
    const problems = (await run.askHealth())?.reasons.filter(({ verdict }) => verdict !== 'green');
    cause = problems?.map(({ text }) => text).join(' ') ?? 'No broker answers.';
    // The controller would give a broker its leaderships back only after minutes.
    if (problems?.length === 1 && problems[0]!.what === 'PreferredReplicaImbalance')
      await electLeaders(run.client, undefined, { isUnclean: false });
    return problems?.length === 0;
  });
  return overdue && new Failure(overdue.code, `${overdue.message}. ${cause}`);
}

async function deleteAndUndelete(run: DrillRun, workload: Workload): Promise<Failure | undefined> {
  const { client } = run;
  await run.pause(WRITE_MS);
  await workload.finish();
  const offset = asOffset(1n);
  const committed = await commitOffsets(
    client,
    { groupId: GROUP },
    workload.partitions.map(target => ({ offset, ...target })),
  );
  const uncommitted = failed(committed) ? committed : [...committed.values()][0];
  if (uncommitted !== undefined) return uncommitted;
  const failure = await workload.waitFor(async () => {
    const deleted = await deleteTopics(client, [DELETED_TOPIC]);
    return (
      (failed(deleted) ? deleted : deleted[0]?.failure) ??
      (await run.until('The topic was not deleted', async () =>
        failed(await run.partitionsOf(DELETED_TOPIC)),
      )) ??
      (await undeleteTopic(client, { topic: DELETED_TOPIC }).then(undeleted =>
        failed(undeleted) ? undeleted : undefined,
      )) ??
      (await client.waitForTopic(DELETED_TOPIC))
    );
  });
  if (failure !== undefined) return failure;
  const offsets = await fetchOffsets(client, GROUP, workload.partitions);
  if (failed(offsets)) return offsets;
  if ([...offsets.values()].filter(each => each.offset === offset).length < workload.partitions.length) {
    return new Failure(
      Errors.UNKNOWN_SERVER_ERROR,
      'The restored topic lacks the offsets that a group had committed',
    );
  }
  return await untilGreen(run);
}
