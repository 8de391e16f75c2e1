import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asNodeId } from '../../model/ids.ts';
import type { ClusterClient } from '../cluster_client.ts';
import { addVoter, describeQuorum } from './cluster.ts';
import type { ChangeOptions } from './topics.ts';

/** The quorum's leader remembers an observer for minutes, although a running one fetches several times a second. */
const MAX_SILENCE_MS = 10_000n;

/** Makes a running controller a voter of the quorum. @returns the voters then */
export async function addController(
  client: ClusterClient,
  id: number,
  { validateOnly = false }: ChangeOptions = {},
): Promise<number[] | Failure> {
  const quorum = await describeQuorum(client);
  if (failed(quorum)) return quorum;
  const { currentVoters, leaderId, observers } = quorum;
  const voters = currentVoters.map(({ replicaId }) => replicaId);
  if (voters.includes(id)) return new Failure(Errors.DUPLICATE_VOTER, `Controller ${id} is a voter already`);
  const nowMs = currentVoters.find(({ replicaId }) => replicaId === leaderId)?.lastFetchTimestamp ?? 0n;
  // A node that has changed its disk is listed with both directories.
  const [observer] = observers
    .filter(({ replicaId }) => replicaId === id)
    .sort((left, right) => Number(right.lastFetchTimestamp - left.lastFetchTimestamp));
  if (observer === undefined || nowMs - observer.lastFetchTimestamp > MAX_SILENCE_MS) {
    return new Failure(
      Errors.INVALID_REQUEST,
      `Cannot add controller ${id}: no node with this id follows the quorum. Start it first, with the addresses of the controllers in controller.quorum.bootstrap.servers`,
    );
  }
  const voter = { nodeId: asNodeId(id), directoryId: observer.replicaDirectoryId };
  const failure = validateOnly ? undefined : await addVoter(client, voter);
  return failure ?? [...voters, id].sort((left, right) => left - right);
}
