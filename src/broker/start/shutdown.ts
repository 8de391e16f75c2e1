/** The phases of a clean shutdown, in their order. */
const PHASES = [
  'begin',
  // Other nodes become the leaders of partitions and of the quorum.
  'hand over',
  // Listeners close, and requests in flight get a moment to complete.
  'stop accepting',
  // Requests that wait for records, replicas or coordinators fail.
  'fail waiting requests',
  'send last responses',
  'stop tasks',
  'close connections',
  'close logs',
] as const;
type Phase = (typeof PHASES)[number];

/**
 * The steps that stop a node. Each stage of the start adds the steps for the parts that it makes, so a start that ends
 * early leaves nothing running.
 */
export class Shutdown {
  readonly #steps: { readonly phase: Phase; readonly step: () => void | Promise<void> }[] = [];

  /** Adds a step as the last of its phase. */
  at(phase: Phase, step: () => void | Promise<void>): void {
    this.#steps.push({ phase, step });
  }

  async run(): Promise<void> {
    for (const phase of PHASES) {
      for (const { step } of this.#steps.filter(each => each.phase === phase)) {
        const pending = step();
        // No request continues between synchronous steps, so none finds only some parts closed.
        if (pending !== undefined) await pending;
      }
    }
  }
}
