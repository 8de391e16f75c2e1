import type { DirectorySpace } from '../../model/ports.ts';

export interface DiskFacts extends DirectorySpace {
  /** The names of the partitions in this log directory. Without them, it may have any. */
  readonly logs?: ReadonlySet<string> | undefined;
}

/** The bytes that a plan brings to a machine, and takes from its nearly full disks. Its brokers may share their disks. */
export class MachineBytes {
  incoming = 0;
  relieved = 0;
}

export const usageOf = ({ totalBytes, usableBytes }: DirectorySpace): number => 1 - usableBytes / totalBytes;

/** The bytes that a disk takes until it is filled to `maxUsage`; negative if it is fuller. */
export function roomOf({ totalBytes, usableBytes }: DirectorySpace, maxUsage: number): number {
  return usableBytes - totalBytes * (1 - maxUsage);
}

/** Relief begins a third of the way from `maxUsage` to a full disk, and ends at `maxUsage`, which no copy exceeds. */
export function isNearlyFull(usage: number, maxUsage: number): boolean {
  return usage > maxUsage + (1 - maxUsage) / 3;
}

/** The disks of a broker while a plan is made. The broker chooses the disk of a copy itself, so the copy has to fit on each. */
export class PlannedDisks {
  readonly fullest: DiskFacts | undefined;
  /** Whether a copy was left out of the plan for lack of room. */
  hasRefused = false;
  readonly #machine: MachineBytes;
  readonly #maxUsage: number;
  readonly #roomBytes: number;
  readonly #isNearlyFull: boolean;

  constructor(disks: readonly DiskFacts[], machine: MachineBytes, maxUsage: number) {
    const known = disks.filter(({ totalBytes }) => totalBytes > 0);
    this.fullest = known.toSorted((one, other) => usageOf(other) - usageOf(one))[0];
    this.#machine = machine;
    this.#maxUsage = maxUsage;
    this.#isNearlyFull = this.fullest !== undefined && isNearlyFull(usageOf(this.fullest), maxUsage);
    this.#roomBytes = maxUsage < 1 ? Math.min(...known.map(disk => roomOf(disk, maxUsage))) : Infinity;
  }

  /** Replicas that leave make no room, since their moves may end last. */
  fits(sizeBytes: number): boolean {
    const fits = this.#machine.incoming + sizeBytes <= this.#roomBytes;
    this.hasRefused ||= !fits;
    return fits;
  }

  /** The bytes that still have to leave the fullest disk; -Infinity unless it is nearly full. */
  get excessBytes(): number {
    return this.#isNearlyFull ? -roomOf(this.fullest!, this.#maxUsage) - this.#machine.relieved : -Infinity;
  }

  /**
   * @param sizeBytes negative for a replica that leaves
   * @param isStored whether the broker had the replica before the plan
   */
  add(sizeBytes: number, { isStored }: { readonly isStored: boolean }): void {
    if (!isStored) this.#machine.incoming += sizeBytes;
    else if (this.#isNearlyFull) this.#machine.relieved -= sizeBytes;
  }
}
