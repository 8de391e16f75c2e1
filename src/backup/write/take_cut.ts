import type { BackupResponse } from '../../messages/backup/backup_calls.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { NodeId } from '../../model/ids.ts';
import type { BackupCall } from '../../peers/calls/backup_calls.ts';
import { type BackupParts, obstacle } from './backup_parts.ts';
import type { Layout, LedPartition } from './layout.ts';

/*
 * A cut is a start and an end offset for each partition. All brokers finish a step before the next begins:
 *
 *     prepare       check the layout, read the log starts, and see that commits complete
 *     hold          delay the markers and responses of new commits, and wait for the running commits
 *     cut offsets   read the high watermarks of __consumer_offsets and __share_group_state
 *     cut records   read all other high watermarks
 *     release       send the delayed markers, and confirm that the hold and the layout have lasted
 *
 * No transaction commits in any partition between the last `hold` and the first `release`. So the cut has exactly the
 * transactions that were complete at one moment, with everything that they read. Open transactions play no part.
 * Records are cut after offsets, so the cut has what a group read and wrote before its commit. Starts are read before
 * offsets, so it also has the records that an application deleted after a later commit.
 *
 * The store has no part in these steps, and can't delay a commit.
 *
 * A partial cut has only the steps that read offsets, at the brokers and partitions that answer. It is not consistent: a
 * restore takes its transactions and offsets from the last complete one (`read/restore_point.ts`).
 */

const FENCING_LOOK_MS = 500;

export interface Round {
  readonly roundId: string;
  readonly layout: Layout;
  /** The partitions that have no leader, and need no cut. */
  readonly unchanged: ReadonlySet<LedPartition>;
}

/** Asks a broker, and stops waiting when it is fenced or has restarted: a machine that loses power ends no connection. */
export function ask(
  parts: BackupParts,
  id: NodeId,
  call: BackupCall,
  extraMs = 0,
): Promise<BackupResponse | Failure> {
  const asked = parts.image().cluster.brokers.get(id)?.incarnationId;
  return new Promise(resolve => {
    const look = () => {
      const broker = parts.image().cluster.brokers.get(id);
      if (broker?.fenced !== false) resolve(obstacle(`Broker ${id} was fenced`));
      else if (broker.incarnationId !== asked) resolve(obstacle(`Broker ${id} has restarted`));
      else timer = parts.clock.startTimer(FENCING_LOOK_MS, look);
    };
    let timer = parts.clock.startTimer(FENCING_LOOK_MS, look);
    void parts.askBroker(id, call, extraMs).then(answer => {
      timer.cancel();
      resolve(failed(answer) ? new Failure(answer.code, `Broker ${id}: ${answer.message}`) : answer);
    });
  });
}

async function step(
  parts: BackupParts,
  { layout, roundId }: Round,
  operation: BackupCall['operation'],
): Promise<Failure | undefined> {
  const call = { operation, roundId, layoutDigest: layout.digest };
  return (await Promise.all(layout.brokerIds.map(id => ask(parts, id, call)))).find(failed);
}

/** The first step. It delays no client, so it can be repeated often. */
export async function prepareCut(parts: BackupParts, round: Round): Promise<Failure | undefined> {
  const { brokerIds, coordinators, partitions } = round.layout;
  const offline = [...partitions, ...coordinators].find(
    each => !brokerIds.includes(each.leader) && !round.unchanged.has(each),
  );
  if (offline !== undefined) return obstacle(`${offline.topic}-${offline.index} has no leader`);
  return await step(parts, round, 'prepare');
}

export async function takeCut(parts: BackupParts, round: Round): Promise<Failure | undefined> {
  let failure: Failure | undefined;
  for (const operation of ['hold', 'cut offsets', 'cut records'] as const)
    failure ??= await step(parts, round, operation);
  const unconfirmed = await step(parts, round, 'release');
  if (failure !== undefined || unconfirmed !== undefined) return failure ?? unconfirmed;
  // A broker that has returned takes no part in the steps, and may be the first to know that it leads.
  if (round.unchanged.size > 0 && !(await parts.caughtUp()))
    return obstacle('No controller confirms which partitions have no leader');
  return undefined;
}

/** @returns the brokers that have a part of the cut */
export async function takePartialCut(parts: BackupParts, { layout, roundId }: Round): Promise<NodeId[]> {
  const cuts = layout.brokerIds.map(async id => {
    for (const operation of ['prepare', 'cut offsets', 'cut records'] as const) {
      if (failed(await ask(parts, id, { operation, roundId, layoutDigest: layout.digest, isPartial: true })))
        return [];
    }
    return [id];
  });
  return (await Promise.all(cuts)).flat();
}
