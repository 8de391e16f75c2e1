import { BRANCHES, type Branch } from './branches.ts';
import type { Exemption } from './exemptions.ts';

const BY_ENTRY: ReadonlyMap<string, Branch> = new Map(
  Object.entries(BRANCHES).flatMap(([branch, entry]) =>
    entry === undefined ? [] : [[entry, branch as Branch]],
  ),
);

/** Counts the rare branches that a run has reached, and the exemptions that it has used. */
export class Coverage {
  readonly branches = new Map<Branch, number>();
  readonly exemptions = new Map<Exemption, number>();

  reach(branch: Branch): void {
    this.branches.set(branch, (this.branches.get(branch) ?? 0) + 1);
  }

  /** Called with the text of each entry of the trace. */
  saw(entry: string): void {
    const branch = BY_ENTRY.get(entry);
    if (branch !== undefined) this.reach(branch);
  }

  /** To be called when a check would fail, or is left out, for this reason. */
  exempts(exemption: Exemption): true {
    this.exemptions.set(exemption, (this.exemptions.get(exemption) ?? 0) + 1);
    return true;
  }
}
