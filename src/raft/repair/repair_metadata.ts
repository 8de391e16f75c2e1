import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asOffset, type NodeId } from '../../model/ids.ts';
import type { Clock, Disk, Logger } from '../../model/ports.ts';
import { wait } from '../../model/wait.ts';
import type { Endpoint, PeerSender } from '../../peers/peer_sender.ts';
import { storageFailure } from '../election/election_store.ts';
import { compareOffsetAndEpoch } from '../offset_and_epoch.ts';
import { readSnapshot } from '../snapshots/snapshot_format.ts';
import { SnapshotStore } from '../snapshots/snapshot_store.ts';
import { VoterHistory } from '../voters/voter_history.ts';
import { VoterSet } from '../voters/voter_set.ts';
import { inspectMetadata, type MetadataDamage } from './inspect_metadata.ts';
import { finishInstall, installCopy } from './install_copy.ts';
import {
  fileOf,
  intactStart,
  isWhole,
  type MetadataCopy,
  mergedWith,
  repairedAlone,
} from './metadata_copy.ts';
import { OfferedCopy } from './offered_copy.ts';
import { PeerCopy } from './peer_copy.ts';

/** The node stops if no peer has given it the damaged records within this time. */
const PEER_WAIT_MS = 30_000;
const RETRY_MS = 500;

interface RepairOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly peers: PeerSender;
  /** `__cluster_metadata-0` */
  readonly directory: string;
  readonly nodeId: NodeId;
  readonly clusterId: string | undefined;
  /** The other controllers that the settings name. */
  readonly configured: readonly Endpoint[];
  readonly isStopped: () => boolean;
  /** Serves a copy to other damaged nodes until the repair ends. Called at most once. */
  readonly offer: (copy: OfferedCopy) => Promise<void>;
}

interface Repair {
  readonly copy: MetadataCopy;
  readonly source: string;
}

/**
 * Repairs a damaged metadata log or snapshot before the node opens them, so it neither votes nor leads until then. Any
 * other controller that runs can give the records; the quorum needs no leader.
 * @returns CORRUPT_MESSAGE if nobody gives them, and no file has changed then; KAFKA_STORAGE_ERROR
 */
export async function repairMetadata(options: RepairOptions): Promise<Failure | undefined> {
  const { disk, directory, logger } = options;
  try {
    if (!disk.exists(directory)) return undefined;
    await finishInstall(disk, directory);
    const snapshots = new SnapshotStore(disk, directory);
    const damage = snapshots.load() ?? (await inspectMetadata(disk, directory, snapshots.ids));
    if (damage === undefined || failed(damage)) return damage;
    logger.error(
      'The metadata on this disk is damaged: the node neither votes nor leads until it is repaired',
      {
        problem: damage.problem,
      },
    );
    const repair = ownRepair(repairedAlone(damage)) ?? (await askPeers(options, damage));
    if (failed(repair)) return repair;
    const keptIn = await installCopy(disk, directory, repair.copy);
    logger.warn('Repaired the damaged metadata', { source: repair.source, keptIn });
    return undefined;
  } catch (error) {
    return storageFailure(error, `check the metadata in ${directory}`);
  }
}

function ownRepair(copy: MetadataCopy | undefined): Repair | undefined {
  return copy && { copy, source: 'the intact files of this node' };
}

async function askPeers(options: RepairOptions, damage: MetadataDamage): Promise<Repair | Failure> {
  const { clock, peers, clusterId = null, isStopped } = options;
  const endpoints = await peersOf(options, damage);
  const problems = new Map<string, string>();
  const deadlineMs = clock.monotonicMs() + PEER_WAIT_MS;
  const offered = new OfferedCopy(intactStart(damage), clusterId);
  for (let round = 0; endpoints.size > 0 && clock.monotonicMs() < deadlineMs; round++) {
    for (const [source, endpoint] of endpoints) {
      if (isStopped()) return new Failure(Errors.BROKER_NOT_AVAILABLE, 'The node was stopped');
      const theirs = await new PeerCopy({ peers, endpoint, clusterId }).fetch(
        end => compareOffsetAndEpoch(end, damage.end) >= 0,
      );
      const copy = failed(theirs) ? undefined : mergedWith(theirs, damage);
      if (copy !== undefined && isWhole(copy, damage)) return { copy, source };
      if (copy !== undefined) offered.extend(copy);
      problems.set(source, failed(theirs) ? theirs.toString() : 'it lacks the damaged records');
    }
    if (round === 0) await options.offer(offered);
    await wait(clock, RETRY_MS);
  }
  // A wrong guess of an epoch matters only when logs are compared.
  const batches = new Map([...damage.batches, ...(endpoints.size === 0 ? damage.guessed : [])]);
  return ownRepair(repairedAlone({ ...damage, batches })) ?? unrepairable(damage, problems);
}

/** The other controllers by address: those of the settings, and the voters in the intact records. */
async function peersOf(
  { configured, nodeId }: RepairOptions,
  { snapshot, batches }: MetadataDamage,
): Promise<Map<string, Endpoint>> {
  const history = new VoterHistory(VoterSet.EMPTY);
  if (snapshot !== undefined)
    await readSnapshot(fileOf(snapshot), batch => history.follow(batch, asOffset(-1n)));
  for (const batch of batches.values())
    if (batch.baseOffset >= (snapshot?.id.offset ?? 0n)) history.follow(batch);
  const voters = history.voters.voters.flatMap(({ key, endpoints }) =>
    key.id === nodeId ? [] : endpoints.slice(0, 1),
  );
  return new Map([...configured, ...voters].map(({ host, port }) => [`${host}:${port}`, { host, port }]));
}

function unrepairable({ problem }: MetadataDamage, problems: ReadonlyMap<string, string>): Failure {
  const asked = [...problems].map(([peer, text]) => `${peer}: ${text}`).join('; ');
  const advice =
    problems.size === 0
      ? 'There is no other controller to repair it from, and no file was changed. Restore the directory from a backup, or'
      : `No other controller could repair it (${asked}), and no file was changed. Start the other controllers, then this node. If they are gone for good,`;
  return new Failure(
    Errors.CORRUPT_MESSAGE,
    `The metadata is damaged. ${problem}. ${advice} accept the loss of the metadata from there on with: odradek cluster recover -c server.properties`,
  );
}
