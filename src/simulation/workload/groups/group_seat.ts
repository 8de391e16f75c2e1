import { wait } from '../../../model/wait.ts';
import type { SeededRandom } from '../../seeded_random.ts';
import type { ClientMachine } from '../client_machine.ts';

/** A member of a group. */
export interface Occupant {
  /** Empty until the member has one. */
  readonly memberId: string;
  /** Number of partitions that the member reads. */
  readonly partitionCount: number;
  /** Whether the group refuses the member for good. */
  readonly isRefused: boolean;
  /** Leaves the group. */
  end(): Promise<void>;
  /** Ends without leaving the group. */
  crash(): Promise<void>;
}

interface GroupSeatOptions {
  readonly name: string;
  readonly machine: ClientMachine;
  readonly random: SeededRandom;
  /** Starts the next member. */
  readonly open: (name: string) => Occupant;
}

/** The longest time that a member stays, and the longest time until the next one comes. */
const MAX_STAY_MS = 20_000;
const MAX_ABSENCE_MS = 4_000;
const LOOK_MS = 500;

/** A place in a group, which members take one after the other. Some leave the group, and some just end. */
export class GroupSeat {
  readonly #options: GroupSeatOptions;
  #state: 'changing' | 'settled' | 'ending' = 'changing';
  readonly #changes: Promise<void>;
  /** Undefined while one member goes and the next one comes. */
  #occupant: Occupant | undefined;

  constructor(options: GroupSeatOptions) {
    this.#options = options;
    this.#changes = this.#change();
  }

  /** Empty while the seat is vacant. */
  get memberId(): string {
    return this.#occupant?.memberId ?? '';
  }

  get partitionCount(): number {
    return this.#occupant?.partitionCount ?? 0;
  }

  /** From now on a member stays, unless the group refuses it. */
  settle(): void {
    this.#state = 'settled';
  }

  async end(): Promise<void> {
    this.#state = 'ending';
    await this.#changes;
    await this.#occupant!.end();
  }

  async #change(): Promise<void> {
    const { machine, name, open, random } = this.#options;
    for (let run = 1; ; run++) {
      const occupant = open(`${name}.${run}`);
      this.#occupant = occupant;
      const stayMs = random.fraction() * MAX_STAY_MS;
      for (let stayedMs = 0; !occupant.isRefused; stayedMs += LOOK_MS) {
        if (this.#state === 'ending') return;
        if (this.#state === 'changing' && stayedMs >= stayMs) break;
        await wait(machine.clock, LOOK_MS);
      }
      this.#occupant = undefined;
      if (random.chance(0.5)) await occupant.end();
      else await occupant.crash();
      await wait(machine.clock, random.fraction() * MAX_ABSENCE_MS);
    }
  }
}
