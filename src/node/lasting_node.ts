import { isLackOfSpace } from '../log/space/reserve_file.ts';
import type { Failure } from '../model/failure.ts';
import { type NodeOptions, OdradekNode } from './odradek_node.ts';

/**
 * A node that outlasts a disk without any room. A write that fails may leave files in any state that a crash would, so
 * the node stops, and another one takes its place in the same process. That one answers probes, and starts when there is room.
 */
export class LastingNode {
  readonly #options: NodeOptions;
  #current: OdradekNode;
  /** Set from a lack of space until the node is replaced. Its further failures follow from that one. */
  #isReplacing = false;
  #isServing = false;
  #isStopped = false;
  /** Reports the outcome of the first start; undefined after that. */
  #started: ((failure: Failure | undefined) => void) | undefined;

  /** @param options read again for each node */
  constructor(options: NodeOptions) {
    this.#options = options;
    this.#current = this.#create(false);
  }

  get current(): OdradekNode {
    return this.#current;
  }

  get isServing(): boolean {
    return this.#isServing;
  }

  /** As {@link OdradekNode.start}. */
  start(): Promise<Failure | undefined> {
    return new Promise((resolve, reject) => {
      this.#started = resolve;
      this.#start().catch(reject);
    });
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#current.stop();
  }

  #create(hadFullDisk: boolean): OdradekNode {
    const node: OdradekNode = new OdradekNode({
      ...this.#options,
      hadFullDisk,
      fatal: failure => {
        // A node that is shutting down anyway has nothing more to lose by a full disk.
        if (this.#isStopped && isLackOfSpace(failure)) return;
        if (!this.#handles(node, failure)) this.#options.fatal(failure);
      },
    });
    return node;
  }

  async #start(): Promise<void> {
    const node = this.#current;
    const failure = await node.start();
    if (this.#handles(node, failure)) return;
    this.#isServing = failure === undefined;
    if (this.#started !== undefined) this.#started(failure);
    else if (failure !== undefined && !this.#isStopped) this.#options.fatal(failure);
    this.#started = undefined;
  }

  /** @returns whether the node is replaced, so that the host need not learn of the outcome */
  #handles(node: OdradekNode, failure: Failure | undefined): boolean {
    if (node !== this.#current || this.#isReplacing) return true;
    if (failure === undefined || this.#isStopped || !isLackOfSpace(failure)) return false;
    void this.#replace(failure);
    return true;
  }

  async #replace({ message }: Failure): Promise<void> {
    this.#isReplacing = true;
    this.#isServing = false;
    this.#options.ports.loggers
      .of('broker')
      .error('This node has run out of space, and starts again when there is room', { error: message });
    await this.#current.stop();
    if (this.#isStopped) return;
    this.#current = this.#create(true);
    this.#isReplacing = false;
    await this.#start();
  }
}
