import type { HoldSource } from '../../log/log_types.ts';
import type { BackupAnswer, BackupRequest, BackupStatus } from '../../messages/backup/backup_calls.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asOffset, type Offset } from '../../model/ids.ts';
import { StoreFailure } from '../../model/object_store.ts';
import type { Timer } from '../../model/ports.ts';
import { BACKUP_CALLS, type ReceivedBackupCall } from '../../peers/calls/backup_calls.ts';
import { BackupCoordinator } from './backup_coordinator.ts';
import { type BackupParts, obstacle } from './backup_parts.ts';
import { compareExtent } from './compare_extent.ts';
import { FinalLogs, findFinalLogs } from './final_logs.ts';
import { currentLayout, hasRepairs, isBackedUp } from './layout.ts';
import { LocalCut, OTHER_LAYOUT } from './local_cut.ts';
import { LogCopier } from './log_copier.ts';
import { StatusKeeper } from './status_keeper.ts';

/** A broker's part in the backup: it answers the coordinator's calls, and may be the coordinator. */
export class BrokerBackup implements HoldSource {
  readonly name = 'the backup';
  readonly keeper: StatusKeeper;
  uploadedBytes = 0;
  readonly #parts: BackupParts;
  readonly #coordinator: BackupCoordinator;
  readonly #finalLogs: FinalLogs;
  /** The ends of logs in the last restore point for which this broker led them. */
  readonly #savedEnds = new WeakMap<object, Offset>();
  #cut: LocalCut | undefined;
  /** Closes a cut whose coordinator is gone. */
  #timer: Timer | undefined;
  /** One copy runs at a time, which bounds the memory when the store hangs. */
  #isCopying = false;
  /** The first round runs at full speed. */
  #lastRoundBytes = Infinity;

  constructor(parts: BackupParts) {
    this.#parts = parts;
    this.keeper = new StatusKeeper(parts);
    this.#finalLogs = new FinalLogs(parts);
    this.#coordinator = new BackupCoordinator(parts, this.keeper, this.#finalLogs);
  }

  get status(): BackupStatus {
    return this.keeper.current;
  }

  retentionLimit(log: { readonly topic: string }): Offset | undefined {
    const { backupHoldMaxMs, backupTopics } = this.#parts.node.current;
    if (this.keeper.overdueMs > backupHoldMaxMs || !isBackedUp(log.topic, backupTopics)) return undefined;
    return this.#savedEnds.get(log) ?? asOffset(0n);
  }

  compactionLimit(log: object): Offset | undefined {
    return this.#cut?.compactionLimits.get(log);
  }

  /** To be called in a shutdown, after the partitions were handed over. Any of the other brokers may become the coordinator. */
  async leave(): Promise<void> {
    const { askBroker, image, node } = this.#parts;
    const finalLogs = findFinalLogs(this.#parts);
    if (finalLogs.length === 0 || !hasRepairs(image())) return;
    const others = currentLayout(this.#parts).brokerIds.filter(id => id !== node.current.nodeId);
    await Promise.all(others.map(id => askBroker(id, { operation: 'leave', finalLogs })));
  }

  stop(): void {
    this.#coordinator.stop();
    this.#closeCut();
  }

  async handle(request: ReceivedBackupCall): Promise<BackupAnswer | Failure> {
    const { layoutDigest, operation, roundId } = request;
    if (operation === 'prepare') return (await this.#prepare(request)) ?? {};
    if (operation === 'report') return this.#reported(request);
    if (operation === 'compare') return await this.#compare(request);
    if (operation === 'leave') {
      this.#finalLogs.note(request.finalLogs);
      return {};
    }
    const cut = this.#cut;
    if (cut?.roundId !== roundId || cut.isClosed) return obstacle('it has restarted, or begun another round');
    switch (operation) {
      case 'hold':
        return (await cut.hold()) ?? {};
      case 'cut offsets':
        return cut.readEnds('offsets') ?? {};
      case 'cut records':
        return cut.readEnds('records') ?? {};
      case 'release':
        return cut.release(layoutDigest) ?? {};
      case 'copy':
        return await this.#copy(cut, request);
      case 'trim':
        cut.close();
        return { copies: cut.trim(request.chains) };
    }
  }

  async #compare({ compared: [extent] }: BackupRequest): Promise<BackupAnswer | Failure> {
    return extent === undefined
      ? obstacle('the call names no extent')
      : await compareExtent(this.#parts, extent);
  }

  #closeCut(): void {
    this.#timer?.cancel();
    this.#cut?.close();
  }

  async #prepare(request: BackupRequest): Promise<Failure | undefined> {
    const { clock, node } = this.#parts;
    // A former coordinator with old metadata must not end the rounds of its successor.
    const layout = currentLayout(this.#parts);
    if (layout.digest !== request.layoutDigest) return obstacle(OTHER_LAYOUT);
    this.#closeCut();
    if (this.#isCopying) return obstacle('the uploads of an earlier round have not ended');
    this.#cut = new LocalCut(this.#parts, request);
    const roundMs = BACKUP_CALLS.toBrokers.copy.timeoutMs + node.current.backupIntervalMs;
    this.#timer = clock.startTimer(roundMs, () => this.#closeCut());
    return await this.#cut.prepare(layout);
  }

  async #copy(cut: LocalCut, request: BackupRequest): Promise<BackupAnswer | Failure> {
    const copier = new LogCopier(this.#parts, cut, request.headSequence + 1, this.#lastRoundBytes);
    this.#isCopying = true;
    const copies = await copier.copy(request.chains, () => this.#checkSameStore(request));
    this.#isCopying = false;
    cut.close();
    if (failed(copies)) return copies;
    this.uploadedBytes += copier.packs.addedBytes;
    this.#lastRoundBytes = copier.packs.addedBytes;
    return { copies };
  }

  /** The same URL can name another place on each machine, such as a folder that is not mounted. */
  async #checkSameStore({ headId, headSequence }: BackupRequest): Promise<Failure | undefined> {
    const { store } = this.#parts;
    const head = await store.header(headSequence);
    if (failed(head) && !(head instanceof StoreFailure && head.kind === 'missing')) return head;
    if (!failed(head) && head.id === headId) return undefined;
    return obstacle(
      `it does not find the backup at ${store.url}: all brokers need the same bucket, or one shared folder`,
    );
  }

  #reported({ roundId, status: [status] }: BackupRequest): BackupAnswer {
    const { coordinatorId } = this.status;
    // The coordinator's own report would make the backup younger by the time that it travelled.
    if (status?.coordinatorId === coordinatorId && coordinatorId !== this.#parts.node.current.nodeId)
      this.keeper.adopt(status);
    if (this.#cut?.roundId === roundId) {
      for (const { endOffset, log } of this.#cut.partitions.values()) this.#savedEnds.set(log, endOffset);
    }
    return {};
  }
}
