import { type Failure, failed } from '../../model/failure.ts';
import { randomUuid } from '../../model/uuid.ts';
import type { QuorumCore } from '../quorum_core.ts';
import type { QuorumIdentity } from '../quorum_identity.ts';
import { snapshotBatches } from '../snapshots/snapshot_format.ts';
import { BOOTSTRAP_SNAPSHOT } from '../snapshots/snapshot_store.ts';
import { DYNAMIC_VERSION } from '../voters/kraft_upgrade.ts';
import type { VoterSet } from '../voters/voter_set.ts';

/**
 * Creates a cluster with these voters, as Kafka's formatting tool does for `--initial-controllers`: writes a snapshot
 * of offset 0 with kraft.version 1 and the voters, and then the new cluster id into meta.properties. After a crash in
 * between, the directory still belongs to no cluster.
 * @returns the cluster id
 */
export async function createCluster(
  core: QuorumCore,
  identity: QuorumIdentity,
  voters: VoterSet,
): Promise<string | Failure> {
  const clusterId = identity.initialClusterId ?? randomUuid(core.random);
  const failure =
    (identity.initialClusterId === undefined
      ? undefined
      : await core.founding.adopt(randomUuid(core.random))) ??
    (await writeBootstrap(core, voters)) ??
    (await core.log.loadBootstrap()) ??
    (await identity.adoptClusterId(clusterId));
  return failure ?? clusterId;
}

async function writeBootstrap({ log, clock }: QuorumCore, voters: VoterSet): Promise<Failure | undefined> {
  const partial = log.snapshots.create(BOOTSTRAP_SNAPSHOT);
  if (failed(partial)) return partial;
  const timestamp = BigInt(clock.nowMs());
  const content = { id: BOOTSTRAP_SNAPSHOT, kraftVersion: DYNAMIC_VERSION, voters, timestamp, values: [] };
  const batches = [...snapshotBatches({ ...content, lastContainedLogTimestamp: timestamp })];
  return partial.append(batches) ?? (await partial.finish());
}
