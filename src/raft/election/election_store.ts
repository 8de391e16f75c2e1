import { readText, writeFile } from '../../log/files/durable_file.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { asLeaderEpoch, asNodeId } from '../../model/ids.ts';
import { type Disk, DiskError } from '../../model/ports.ts';
import { isUuid, ZERO_UUID } from '../../model/uuid.ts';
import { crc32c } from '../../records/crc32c.ts';
import { directoryIdOrZero, replicaKey } from '../replica_key.ts';
import type { VoterSet } from '../voters/voter_set.ts';
import { type ElectionState, type HardState, sameHardState } from './quorum_state.ts';

/*
 * The file `quorum-state` is one line of JSON, in version 0 of Kafka's format under kraft.version 0, else in version
 * 1. It is replaced atomically: the new content is written to a temporary file, synced and renamed, and the directory
 * is synced.
 *
 * `.vote` has the same line, and its checksum. Both are durable before the node acts on them, so either is enough. The
 * later one counts: Kafka and older releases write only `quorum-state`.
 */

const FILE_NAME = 'quorum-state';
const COPY_NAME = '.vote';
const NO_NODE = -1;

/** The state to store, and what its format depends on. */
interface StoredElection {
  readonly election: ElectionState;
  readonly kraftVersion: number;
  /** Stored under kraft.version 0 only. */
  readonly voters: VoterSet;
}

interface ElectionStoreEvents {
  /** The state that was saved last is durable. */
  durable(): void;
  failed(failure: Failure): void;
  /** `quorum-state` is wrong, and its copy is used. */
  damaged?(path: string, problem: string): void;
}

/**
 * Persists the node's epoch, vote and leader. {@link save} returns at once and writes in the background; saves during
 * a write are combined into one. The node must not act on its epoch or vote before {@link isDurable}.
 */
export class ElectionStore {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #events: ElectionStoreEvents;
  #durableState: HardState | undefined;
  #wanted: StoredElection | undefined;
  /** Resolves when the current write has ended. */
  #writing: Promise<void> | undefined;
  #failed = false;
  #isDirectoryDurable = false;
  #waiting: ((durable: boolean) => void)[] = [];

  constructor(disk: Disk, directory: string, events: ElectionStoreEvents) {
    this.#disk = disk;
    this.#directory = directory;
    this.#events = events;
  }

  /**
   * The state that was stored last; undefined when there is none. After a crash the file may not be durable yet, so
   * save it again before acting on it.
   * @returns KAFKA_STORAGE_ERROR when the file can't be read, or is invalid and has no copy
   */
  load(): ElectionState | undefined | Failure {
    const path = `${this.#directory}/${FILE_NAME}`;
    try {
      const text = readText(this.#disk, path);
      const election = text === undefined ? undefined : parseElection(text);
      const copy = parseCopy(readText(this.#disk, `${this.#directory}/${COPY_NAME}`) ?? '');
      if (typeof election !== 'string')
        return copy && !(election && isLater(election, copy)) ? copy : election;
      if (copy !== undefined) {
        this.#events.damaged?.(path, election);
        return copy;
      }
      return new Failure(
        Errors.KAFKA_STORAGE_ERROR,
        `Cannot use ${path}: ${election}. Without it the node does not know how it voted: restore the file, or remove ` +
          'the directory and add the node to the quorum as a new voter',
      );
    } catch (error) {
      return storageFailure(error, `read ${path}`);
    }
  }

  save(stored: StoredElection): void {
    this.#wanted = stored;
    if (this.#writing === undefined && !this.#failed) this.#writing = this.#writeAll();
  }

  /** Whether the node may act on its epoch and its vote. */
  get isDurable(): boolean {
    if (this.#failed || this.#wanted === undefined || this.#durableState === undefined) return false;
    return sameHardState(this.#wanted.election, this.#durableState);
  }

  /** Resolves when everything saved before the call is durable or superseded; to false when a write failed. */
  whenDurable(): Promise<boolean> {
    if (this.isDurable) return Promise.resolve(true);
    if (this.#failed) return Promise.resolve(false);
    return new Promise(resolve => this.#waiting.push(resolve));
  }

  /** Resolves when the current write has ended. */
  async settled(): Promise<void> {
    await this.#writing;
  }

  async #writeAll(): Promise<void> {
    // Not at once: several changes in one turn of the event loop share a write.
    await Promise.resolve();
    try {
      for (;;) {
        const stored = this.#wanted!;
        await this.#write(stored);
        this.#durableState = stored.election;
        if (this.isDurable) {
          this.#release(true);
          this.#events.durable();
        }
        if (this.#wanted === stored) break;
      }
    } catch (error) {
      const failure = storageFailure(error, `write ${this.#directory}/${FILE_NAME}`);
      this.#failed = true;
      this.#release(false);
      this.#events.failed(failure);
    } finally {
      this.#writing = undefined;
    }
  }

  async #write(stored: StoredElection): Promise<void> {
    const line = formatElection(stored);
    const writes = await Promise.allSettled([
      writeFile(this.#disk, `${this.#directory}/${FILE_NAME}`, line),
      writeFile(this.#disk, `${this.#directory}/${COPY_NAME}`, withChecksum(line)),
    ]);
    for (const write of writes) if (write.status === 'rejected') throw write.reason;
    await this.#disk.syncDirectory(this.#directory);
    if (this.#isDirectoryDurable) return;
    // The directory itself may be new: unless its parent is synced, a crash may lose it with everything in it.
    await this.#disk.syncDirectory(this.#directory.slice(0, this.#directory.lastIndexOf('/')) || '/');
    this.#isDirectoryDurable = true;
  }

  #release(durable: boolean): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve(durable);
  }
}

/** Converts a {@link DiskError} to a Failure. Any other error is a bug and is rethrown. */
export function storageFailure(error: unknown, action: string): Failure {
  if (!(error instanceof DiskError)) throw error;
  return new Failure(Errors.KAFKA_STORAGE_ERROR, `Cannot ${action}: ${error.message} (${error.code})`);
}

function formatElection({ election, kraftVersion, voters }: StoredElection): string {
  const leaderId = election.leaderId ?? NO_NODE;
  const leaderEpoch = election.epoch;
  const votedId = election.votedKey?.id ?? NO_NODE;
  if (kraftVersion > 0) {
    const votedDirectoryId =
      election.votedKey === undefined ? ZERO_UUID : directoryIdOrZero(election.votedKey);
    return JSON.stringify({ leaderId, leaderEpoch, votedId, votedDirectoryId, data_version: 1 });
  }
  const currentVoters = voters.voters.map(voter => ({ voterId: voter.key.id }));
  return JSON.stringify({
    clusterId: '',
    leaderId,
    leaderEpoch,
    votedId,
    appliedOffset: 0,
    currentVoters,
    data_version: 0,
  });
}

function withChecksum(line: string): string {
  return `${line}\n${crc32c(Buffer.from(line))}\n`;
}

function parseCopy(text: string): ElectionState | undefined {
  const election = text === withChecksum(text.split('\n', 1)[0]!) ? parseElection(text) : undefined;
  return typeof election === 'string' ? undefined : election;
}

/** Whether a state has an epoch or a vote that another one lacks. */
function isLater(state: HardState, other: HardState): boolean {
  if (state.epoch !== other.epoch) return state.epoch > other.epoch;
  return state.votedKey !== undefined && other.votedKey === undefined;
}

/** @returns the state, or what is wrong with the text */
function parseElection(text: string): ElectionState | string {
  let json: unknown;
  try {
    json = JSON.parse(text.split('\n', 1)[0]!);
  } catch {
    return 'it is not JSON';
  }
  if (typeof json !== 'object' || json === null) return 'it is not a JSON object';
  const fields = json as Record<string, unknown>;
  const version = fields['data_version'];
  if (version !== 0 && version !== 1)
    return `its data_version is ${JSON.stringify(version)} instead of 0 or 1`;
  const { leaderId = NO_NODE, leaderEpoch, votedId = NO_NODE, votedDirectoryId = ZERO_UUID } = fields;
  if (!isInt32(leaderEpoch) || leaderEpoch < 0) return `its leaderEpoch is ${JSON.stringify(leaderEpoch)}`;
  if (!isInt32(leaderId) || leaderId < NO_NODE) return `its leaderId is ${JSON.stringify(leaderId)}`;
  if (!isInt32(votedId) || votedId < NO_NODE) return `its votedId is ${JSON.stringify(votedId)}`;
  if (typeof votedDirectoryId !== 'string' || !isUuid(votedDirectoryId)) {
    return `its votedDirectoryId is ${JSON.stringify(votedDirectoryId)}`;
  }
  return {
    epoch: asLeaderEpoch(leaderEpoch),
    leaderId: leaderId === NO_NODE ? undefined : asNodeId(leaderId),
    votedKey: votedId === NO_NODE ? undefined : replicaKey(votedId, votedDirectoryId),
  };
}

function isInt32(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && Math.abs(value) <= 0x7fffffff;
}
