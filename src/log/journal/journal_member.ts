import { Ticket } from '../../messages/storage/journal.ts';
import { failed } from '../../model/failure.ts';
import type { Uuid } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import type { TaskSlots } from '../../model/tasks/task_slots.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import { encodeChecked } from '../../records/checked_message.ts';
import type { Durability, LogEnd } from '../durability.ts';
import type { OpenFiles } from '../files/open_files.ts';
import { CACHING_MARK } from '../recovery/caching_mark.ts';
import type { Segment } from '../segments/segment.ts';
import { isOutOfSpace } from '../space/reserve_file.ts';
import type { Committer, Journal } from './journal.ts';
import { TICKET_FILE } from './journal_format.ts';
import type { Pin } from './journal_pins.ts';

/** The parts of a log that {@link JournalMember} needs. */
interface MemberLog {
  readonly environment: {
    readonly disk: Disk;
    readonly files: OpenFiles;
    fileDamaged(path: string, problem: string): void;
  };
  readonly syncSlots: TaskSlots;
  readonly options: { readonly topicId?: Uuid; readonly owner: { readonly journal?: Journal | undefined } };
  readonly directory: string;
  readonly config: { readonly writeCaching: boolean };
  readonly segments: { readonly active: Segment };
  readonly cachingMark: { readonly isAbsent: boolean };
  readonly persistence: { readonly hasOnlyRecords: boolean };
  readonly durability: Durability;
  readonly isTruncating: boolean;
  readonly failure: unknown;
  fail(error: unknown): void;
}

/** The frames of one ticket. They count only until the log leaves, although their commit may end later. */
class Membership implements Committer {
  readonly segment: Segment;
  readonly ticket: Ticket;
  readonly #durability: Durability;
  /** The end of the log after its last frame in the next commit, and in the running one. */
  pending: LogEnd | undefined;
  #committing: LogEnd | undefined;
  isOver = false;

  constructor(segment: Segment, ticket: Ticket, durability: Durability) {
    this.segment = segment;
    this.ticket = ticket;
    this.#durability = durability;
  }

  commitBegan(): void {
    [this.#committing, this.pending] = [this.pending, undefined];
  }

  commitEnded(isDurable: boolean): void {
    if (this.isOver) return;
    if (isDurable) this.#durability.journaled(this.#committing!);
    else this.#durability.needsSync();
  }
}

/**
 * A log's part in the journal of its directory. While it has a ticket, its active segment is only appended to. Whoever does
 * anything else to that file, or to the folder's name, lets the log {@link leave} first.
 *
 *     outside → joining → joined   the second small append; the ticket and then `.write-caching` become durable
 *     joining, joined → leaving    the segment is synced; `.write-caching` and then the ticket are removed durably
 *     leaving → outside
 *
 * `.write-caching` tells a start that does not replay the journal that the log may lack acknowledged records.
 */
export class JournalMember {
  readonly #log: MemberLog;
  #state: 'outside' | 'joining' | 'joined' | 'leaving' = 'outside';
  /** Set while the ticket may be on the disk. */
  #membership: Membership | undefined;
  /** Settles when the log has joined or left. */
  #changing: Promise<void> | undefined;
  #hadSmallAppend = false;
  #isBarred = false;
  /** The pin of the frames since the start of the last sync, and that of the frames which the running sync covers. */
  #pin: Pin | undefined;
  #syncingPin: Pin | undefined;

  constructor(log: MemberLog) {
    this.#log = log;
  }

  get isOutside(): boolean {
    return this.#state === 'outside';
  }

  get #journal(): Journal {
    return this.#log.options.owner.journal!;
  }

  /**
   * Offers the journal a small chunk that was just appended to the active segment.
   * @returns false if the log has to sync the segment instead
   */
  offer(bytes: Buffer, end: LogEnd): boolean {
    const { config, environment, persistence, segments } = this.#log;
    if (this.#state === 'outside') this.#joinIfDue();
    if (this.#pin === undefined) this.review();
    if (this.#state !== 'joined') return false;
    const journal = this.#journal;
    const membership = this.#membership!;
    if (membership.segment !== segments.active || config.writeCaching || !journal.isOn) {
      void this.leave();
      return false;
    }
    if (!persistence.hasOnlyRecords || !journal.hasRoomFor(bytes.length)) return false;
    if (this.#pin === undefined && !environment.files.pin()) return false;
    this.#pin ??= journal.pin(this);
    const position = membership.segment.sizeBytes - bytes.length;
    journal.add(
      { ticket: membership.ticket.number, position, bytes },
      membership.pending === undefined ? membership : undefined,
    );
    membership.pending = end;
    return true;
  }

  askForSync(): void {
    this.#log.durability.request();
  }

  /** To be called before each sync of the log. */
  syncBegan(): void {
    [this.#syncingPin, this.#pin] = [this.#pin, undefined];
  }

  /** To be called when that sync has succeeded. */
  synced(): void {
    const pin = this.#syncingPin;
    this.#syncingPin = undefined;
    if (pin === undefined) return;
    this.#log.environment.files.unpin();
    this.#journal.release(pin);
  }

  #joinIfDue(): void {
    const { cachingMark, config, durability, options, segments } = this.#log;
    // A single append is not worth the syncs of a ticket. The name of the segment has to be durable.
    const isDue = this.#hadSmallAppend && durability.syncedOffset > segments.active.baseOffset;
    this.#hadSmallAppend = true;
    if (!isDue || this.#isBarred || this.#log.isTruncating || options.owner.journal?.takesLogs !== true)
      return;
    if (config.writeCaching || !cachingMark.isAbsent) return;
    this.#state = 'joining';
    const { active } = segments;
    this.#changing = this.#journal.admit(
      { baseOffset: active.baseOffset, topicId: this.#log.options.topicId ?? ZERO_UUID },
      ticket => this.#join(active, ticket),
    );
  }

  async #join(segment: Segment, ticket: Ticket | undefined): Promise<void> {
    const { directory, durability, environment } = this.#log;
    const isWanted = () => this.#state === 'joining' && this.#log.failure === undefined;
    this.#membership = ticket && new Membership(segment, ticket, durability);
    try {
      if (ticket !== undefined && isWanted()) await storeTicket(environment.disk, directory, ticket);
      if (ticket !== undefined && isWanted()) {
        environment.disk.open(`${directory}/${CACHING_MARK}`, 'create').close();
        await environment.disk.syncDirectory(directory);
      }
      if (this.#state === 'joining') this.#state = ticket === undefined ? 'outside' : 'joined';
    } catch (error) {
      if (isOutOfSpace(error)) void this.leave();
      else this.#log.fail(error);
    }
  }

  /** To be called now and then. Leaves if the journal is off or the log caches its writes, or if a replay would no longer find the log. */
  review(): void {
    if (this.#state !== 'joined') return;
    const { config, directory, environment } = this.#log;
    const missing = [TICKET_FILE, CACHING_MARK].find(
      name => !environment.disk.exists(`${directory}/${name}`),
    );
    if (missing !== undefined) environment.fileDamaged(`${directory}/${missing}`, 'it is missing');
    if (missing !== undefined || !this.#journal.isOn || config.writeCaching) void this.leave();
  }

  /** Leaves, unless the ticket is one for the active segment. To be awaited before closed segments count as stored. */
  async leaveClosed(): Promise<void> {
    if (this.#state === 'joining') await this.#changing;
    if (this.#membership?.segment !== this.#log.segments.active) await this.leave();
  }

  /** Leaves, and never joins again. */
  leaveForGood(): Promise<void> | undefined {
    this.#isBarred = true;
    return this.leave();
  }

  /** Resolves when no replay would touch the log, or when the log has failed. Returns nothing if none would now. */
  leave(): Promise<void> | undefined {
    if (this.#state === 'outside') return undefined;
    if (this.#state !== 'leaving') {
      this.#state = 'leaving';
      this.#changing = this.#leave(this.#changing);
    }
    return this.#changing;
  }

  async #leave(joining: Promise<void> | undefined): Promise<void> {
    const { directory, durability, environment } = this.#log;
    await joining;
    if (failed(await durability.awaitSynced())) return;
    const membership = this.#membership;
    try {
      if (membership !== undefined) membership.isOver = true;
      for (const name of membership === undefined ? [] : [CACHING_MARK, TICKET_FILE]) {
        if (this.#log.failure !== undefined) return;
        environment.disk.remove(`${directory}/${name}`);
        await this.#log.syncSlots.run(() => environment.disk.syncDirectory(directory));
      }
    } catch (error) {
      this.#log.fail(error);
      return;
    }
    if (membership !== undefined) this.#journal.returnTicket(membership.ticket);
    [this.#state, this.#membership, this.#hadSmallAppend] = ['outside', undefined, false];
  }

  /** To be called when the log has ended. If it has not left, the journal keeps its frames for the next start. */
  ended(): void {
    for (const pin of [this.#pin, this.#syncingPin])
      if (pin !== undefined) this.#log.environment.files.unpin();
    [this.#pin, this.#syncingPin] = [undefined, undefined];
  }
}

/** @throws {DiskError} */
async function storeTicket(disk: Disk, folder: string, ticket: Ticket): Promise<void> {
  const file = disk.open(`${folder}/${TICKET_FILE}`, 'create');
  try {
    file.write(0, [Buffer.from(encodeChecked(Ticket, ticket).repeat(2))]);
    await file.sync();
  } finally {
    file.close();
  }
  await disk.syncDirectory(folder);
}
