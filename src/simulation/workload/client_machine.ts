import type { ClusterClient } from '../../client/cluster_client.ts';
import type { Clock } from '../../model/ports.ts';
import { watchBatchOrder } from '../invariants/order_invariant.ts';
import { SimulatedClock } from '../simulated_clock.ts';
import type { SimulatedSockets } from '../simulated_host.ts';
import { TraceLogger } from '../world/trace_logger.ts';
import type { World } from '../world/world.ts';
import type { GroupWitness } from './groups/group_witness.ts';
import { WitnessedClient } from './groups/witnessed_client.ts';
import { SimulatedClient } from './simulated_client.ts';

/** Short timeouts, so that much happens in little time. */
const TIMEOUTS = {
  requestTimeoutMs: 4_000,
  connectTimeoutMs: 2_000,
  apiTimeoutMs: 15_000,
  retryBackoffMs: 50,
  maxRetryBackoffMs: 500,
  metadataMaxAgeMs: 20_000,
};

/** A machine with clients. It is in the network, but never fails. */
export class ClientMachine {
  readonly name: string;
  readonly clock: Clock;
  readonly #world: World;
  readonly #sockets: SimulatedSockets;

  constructor(world: World, name: string) {
    this.#world = world;
    this.name = name;
    const clock = new SimulatedClock(world.time);
    this.clock = clock;
    this.#sockets = world.network.host(name).open(clock);
  }

  /** @param witness sees what the client is told as a member of a group */
  connect(
    clientId: string,
    witness?: GroupWitness,
    requestTimeoutMs = TIMEOUTS.requestTimeoutMs,
  ): ClusterClient {
    const { trace, random, bootstrapServers, starts } = this.#world;
    const options = {
      ports: {
        clock: this.clock,
        random: random.fork(),
        network: this.#sockets,
        logger: new TraceLogger(trace, clientId),
      },
      bootstrapServers,
      clientId,
      timeouts: { ...TIMEOUTS, requestTimeoutMs },
    };
    const client =
      witness === undefined ? new SimulatedClient(options, starts) : new WitnessedClient(options, witness);
    watchBatchOrder(client, text => this.#world.fail(text));
    return client;
  }
}
