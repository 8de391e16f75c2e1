import type { Broker } from '../broker/broker.ts';
import type { BrokerServices } from '../handlers/broker_services.ts';
import { assert } from '../model/assert.ts';
import type { Failure } from '../model/failure.ts';
import { Loggers } from '../model/loggers.ts';
import type { Logger, Random } from '../model/ports.ts';
import { LastingNode } from '../node/lasting_node.ts';
import type { OdradekNode } from '../node/odradek_node.ts';
import { type Configuration, loadConfiguration } from '../settings/configuration.ts';
import { IDLE_PROCESS } from './idle_process.ts';
import { NO_ALERT_RECEIVERS } from './no_alert_receivers.ts';
import { SimulatedBatchThread } from './simulated_batch_thread.ts';
import type { SimulatedDisk } from './simulated_disk.ts';
import type { SimulatedHost } from './simulated_host.ts';
import { simulatedJudge } from './simulated_judge.ts';
import { SimulatedProcess } from './simulated_process.ts';
import type { SimulatedStore } from './store/simulated_store.ts';

interface BrokerProcessOptions {
  readonly host: SimulatedHost;
  readonly disk: SimulatedDisk;
  /** Lines of server.properties. */
  readonly properties: readonly string[];
  readonly random: Random;
  readonly logger: (process: BrokerProcess) => Logger;
  readonly store?: SimulatedStore | undefined;
  readonly wallStartMs?: number;
  /** The node can't continue. */
  readonly fatal: (failure: Failure) => void;
  /** The services of the node exist, and have done nothing yet. */
  readonly opened?: (services: BrokerServices) => void;
}

/** A process that runs a whole node on a machine of a simulated world. */
export class BrokerProcess extends SimulatedProcess {
  readonly #lasting: LastingNode;
  /** Undefined until the node has created them. */
  services: BrokerServices | undefined;

  constructor({ host, disk, properties, random, logger, fatal, opened, ...options }: BrokerProcessOptions) {
    super(host, disk, options);
    const configuration = loadConfiguration({ overrides: properties, hostname: host.name });
    assert(!Array.isArray(configuration), String(configuration));
    this.#lasting = new LastingNode({
      configuration: configuration as Configuration,
      ports: {
        clock: this.clock,
        random,
        network: this.sockets,
        disk: this.mount,
        loggers: new Loggers(logger(this), 'TRACE'),
        stores: options.store?.portFor(this.clock),
        facts: IDLE_PROCESS,
        alertTransport: NO_ALERT_RECEIVERS,
        batchThread: new SimulatedBatchThread(this.clock),
        schemaJudge: simulatedJudge,
      },
      fatal,
      watch: services => {
        this.services = services;
        opened?.(services);
      },
    });
  }

  get node(): OdradekNode {
    return this.#lasting.current;
  }

  /** Whether the node has finished its start. */
  get isReady(): boolean {
    return this.#lasting.isServing;
  }

  get broker(): Broker {
    return this.node.broker;
  }

  /** Resolves when the node serves, or with the reason why it can't. */
  async start(): Promise<Failure | undefined> {
    const failure = await this.#lasting.start();
    if (failure !== undefined) await this.stop();
    return failure;
  }

  stop(): Promise<void> {
    return this.#lasting.stop();
  }
}
