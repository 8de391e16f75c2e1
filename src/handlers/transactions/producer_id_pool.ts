import { AllocateProducerIds } from '../../messages/67_allocate_producer_ids.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asProducerId, type BrokerEpoch, type NodeId, type ProducerId } from '../../model/ids.ts';
import type { ControllerChannel } from '../controller_channel.ts';

const ALLOCATE_TIMEOUT_MS = 10_000;

interface ProducerIdPoolOptions {
  readonly nodeId: NodeId;
  /** The epoch of the current registration. */
  readonly brokerEpoch: () => BrokerEpoch;
  readonly controller: ControllerChannel;
}

/**
 * Gives out producer ids, each once in the life of the cluster, from blocks that the controller allocates to this
 * broker.
 */
export class ProducerIdPool {
  readonly #options: ProducerIdPoolOptions;
  #next = 0n;
  /** The end of the current block, exclusive. */
  #end = 0n;
  /** The request for the next block, while it is in progress. */
  #allocation: Promise<Failure | undefined> | undefined;

  constructor(options: ProducerIdPoolOptions) {
    this.#options = options;
  }

  /** @returns COORDINATOR_LOAD_IN_PROGRESS if there is no block, after which clients retry */
  async next(): Promise<ProducerId | Failure> {
    while (this.#next >= this.#end) {
      this.#allocation ??= this.#allocate().finally(() => {
        this.#allocation = undefined;
      });
      const failure = await this.#allocation;
      if (failure !== undefined) return failure;
    }
    const id = asProducerId(this.#next);
    this.#next++;
    return id;
  }

  /** Gives up the rest of the current block, whose ids another cluster may have used. */
  dropBlock(): void {
    this.#next = this.#end;
  }

  async #allocate(): Promise<Failure | undefined> {
    const { nodeId, brokerEpoch, controller } = this.#options;
    const request = { brokerId: nodeId, brokerEpoch: brokerEpoch() };
    const response = await controller.send(AllocateProducerIds, request, ALLOCATE_TIMEOUT_MS);
    if (failed(response) || response.errorCode !== Errors.NONE) {
      const why = failed(response) ? response.message : `error ${response.errorCode}`;
      return new Failure(
        Errors.COORDINATOR_LOAD_IN_PROGRESS,
        `The controller allocated no producer ids to this broker: ${why}`,
      );
    }
    this.#next = response.producerIdStart;
    this.#end = response.producerIdStart + BigInt(response.producerIdLen);
    return undefined;
  }
}
