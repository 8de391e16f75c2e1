import { BRANCHES } from '../world/branches.ts';
import type { SimulationFailure, SimulationReport } from './simulation.ts';

/** The totals of many runs. */
export class Tally {
  readonly #faults = new Map<string, number>();
  /** The number of runs that reached each branch, and that used each exemption. */
  readonly #branches = new Map<string, number>();
  readonly #exemptions = new Map<string, number>();
  /** The first failure. */
  #found: object | undefined;
  readonly #failedSeeds: number[] = [];
  #runs = 0;
  #simulatedMs = 0;
  #events = 0;
  #acknowledged = 0;
  #transactions = 0;
  /** The simulated time of the runs that passed, and the CPU time that they took. */
  #passedMs = 0;
  #cpuMs = 0;

  get failures(): number {
    return this.#failedSeeds.length;
  }

  /** The counted branches that no run has reached. */
  get unreached(): string[] {
    return Object.keys(BRANCHES).filter(branch => !this.#branches.has(branch));
  }

  get simulatedMs(): number {
    return this.#simulatedMs;
  }

  /** @param cpuMs the CPU time of the run */
  passed(report: SimulationReport, cpuMs: number): void {
    this.#add(report.simulatedMs, report.events);
    this.#acknowledged += report.acknowledged;
    this.#transactions += report.transactions;
    this.#passedMs += report.simulatedMs;
    this.#cpuMs += cpuMs;
    for (const [kind, count] of report.faults) increase(this.#faults, kind, count);
    for (const branch of report.branches.keys()) increase(this.#branches, branch, 1);
    for (const exemption of report.exemptions.keys()) increase(this.#exemptions, exemption, 1);
  }

  failed({
    seed,
    atMs,
    events,
    message,
  }: Pick<SimulationFailure, 'seed' | 'atMs' | 'events' | 'message'>): void {
    this.#add(atMs, events);
    this.#found ??= { seed, events, message };
    this.#failedSeeds.push(seed);
  }

  #add(simulatedMs: number, events: number): void {
    this.#runs++;
    this.#simulatedMs += simulatedMs;
    this.#events += events;
  }

  /** A run in one line. */
  describe(report: SimulationReport, cpuMs: number): string {
    const { seed, plan, simulatedMs, events, acknowledged, read, hash, faults, transactions } = report;
    return (
      `seed ${seed}: ${plan}, ${Math.round(simulatedMs / 1000)} s (${speed(simulatedMs, cpuMs)}), ${events} events, ` +
      `${acknowledged} acknowledged, ${read} read, ${committed(transactions)}faults: ${shown(faults)}; trace ${hash}`
    );
  }

  summary(): string {
    const outcome =
      this.failures === 0
        ? 'nothing found'
        : `${this.failures} FAILED: seeds ${this.#failedSeeds.join(', ')}`;
    return (
      `${this.#runs} runs, ${(this.#simulatedMs / 3_600_000).toFixed(2)} simulated hours, ${this.#events} events, ` +
      `${this.#acknowledged} records acknowledged, ${committed(this.#transactions)}${speed(this.#passedMs, this.#cpuMs)}; ` +
      `faults: ${shown(this.#faults)}\nRuns by branch: ${shown(this.#branches)}\n` +
      `Not reached: ${this.unreached.join('; ') || 'none'}\nRuns by exemption: ${shown(this.#exemptions)}\n${outcome}`
    );
  }

  toJson(): object {
    return {
      runs: this.#runs,
      simulatedHours: this.#simulatedMs / 3_600_000,
      events: this.#events,
      acknowledged: this.#acknowledged,
      transactions: this.#transactions,
      cpuSeconds: this.#cpuMs / 1_000,
      faults: Object.fromEntries(this.#faults),
      branches: Object.fromEntries(this.#branches),
      exemptions: Object.fromEntries(this.#exemptions),
      failedSeeds: this.#failedSeeds,
      ...(this.#found !== undefined && { found: this.#found }),
    };
  }
}

function increase(counts: Map<string, number>, name: string, by: number): void {
  counts.set(name, (counts.get(name) ?? 0) + by);
}

const committed = (transactions: number) =>
  transactions === 0 ? '' : `${transactions} transactions committed, `;

function speed(simulatedMs: number, cpuMs: number): string {
  return `${cpuMs > 0 ? Math.round(simulatedMs / cpuMs) : 0} x real time on one core`;
}

function shown(faults: ReadonlyMap<string, number>): string {
  const counts = [...faults].sort(([left], [right]) => (left < right ? -1 : 1));
  return counts.map(([kind, count]) => `${kind} ${count}`).join(', ') || 'none';
}
