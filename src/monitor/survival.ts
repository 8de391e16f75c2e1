import { type BrokerOnMachine, machineOfId } from '../model/machines.ts';

/** The number of voters that a quorum of this size can do without. */
export function toleratedFailures(voters: number): number {
  return Math.max(0, Math.floor((voters - 1) / 2));
}

/** Counts the machines that can fail, whichever they are, before the quorum or a partition stops taking writes. */
export class Survival {
  readonly #brokers: ReadonlyMap<number, BrokerOnMachine>;
  readonly #sharesMachines: boolean;
  #machines = Infinity;

  constructor(brokers: readonly BrokerOnMachine[]) {
    this.#brokers = new Map(brokers.map(broker => [broker.id, broker]));
    this.#sharesMachines = brokers.some(({ machine }) => machine !== null);
  }

  get machines(): number {
    return this.#machines === Infinity ? 0 : this.#machines;
  }

  /** Notes that so many of these nodes have to stay. */
  needs(count: number, nodes: readonly number[]): void {
    const spare = nodes.length - count;
    this.#machines = Math.max(
      0,
      Math.min(this.#machines, this.#sharesMachines ? this.#within(spare, nodes) : spare),
    );
  }

  /** The number of machines that have at most `spare` of the nodes, even if they are the largest. */
  #within(spare: number, nodes: readonly number[]): number {
    const sizes = new Map<string, number>();
    for (const machine of nodes.map(id => machineOfId(id, this.#brokers)))
      sizes.set(machine, (sizes.get(machine) ?? 0) + 1);
    let lost = 0;
    const largestFirst = [...sizes.values()].sort((left, right) => right - left);
    return largestFirst.filter(size => {
      lost += size;
      return lost <= spare;
    }).length;
  }
}
