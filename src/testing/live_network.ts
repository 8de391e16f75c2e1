import { NodeNetwork } from '../io/node_network.ts';
import type { Connection, ConnectionHandler, Listener, Logger, Network } from '../model/ports.ts';
import type { TlsSettings } from '../model/security.ts';
import type { SimulatedClock } from '../simulation/simulated_clock.ts';
import type { SimulatedSockets } from '../simulation/simulated_host.ts';

type Accept = (connection: Connection) => ConnectionHandler;

interface LiveNetworkOptions {
  readonly clock: SimulatedClock;
  readonly logger: Logger;
  /** Simulated sockets to the other nodes, by host name. */
  readonly sockets: SimulatedSockets;
  readonly isNode: (host: string) => boolean;
}

/**
 * The network of one node. Clients connect through real sockets on loopback. Connections between nodes are simulated,
 * so that they can be cut off and slowed down. All connections end when the node is killed.
 */
export class LiveNetwork implements Network {
  readonly #options: LiveNetworkOptions;
  readonly #real: Network;
  readonly #listeners = new Set<Listener>();
  readonly #connections = new Set<Connection>();
  #isDead = false;

  constructor(options: LiveNetworkOptions) {
    this.#options = options;
    this.#real = new NodeNetwork(options.logger, { keepsRunning: false });
  }

  async listen(host: string, port: number, accept: Accept, tls?: TlsSettings): Promise<Listener> {
    const { isNode, sockets } = this.#options;
    if (isNode(host)) return await sockets.listen(host, port, accept, tls);
    const listener = await this.#real.listen(host, port, connection => this.#attach(connection, accept), tls);
    this.#listeners.add(listener);
    // The process was killed while the system opened the port.
    if (this.#isDead) void listener.close();
    return listener;
  }

  async connect(
    host: string,
    port: number,
    timeoutMs: number,
    attach: Accept,
    tls?: TlsSettings,
  ): Promise<Connection> {
    const { isNode, sockets } = this.#options;
    if (isNode(host)) return await sockets.connect(host, port, timeoutMs, attach, tls);
    const attachReal = (connection: Connection) => this.#attach(connection, attach);
    return await this.#real.connect(host, port, timeoutMs, attachReal, tls);
  }

  async addressesOf(name: string): Promise<readonly string[]> {
    const { isNode, sockets } = this.#options;
    return await (isNode(name) ? sockets : this.#real).addressesOf(name);
  }

  #attach(connection: Connection, accept: Accept): ConnectionHandler {
    const { clock } = this.#options;
    if (this.#isDead) {
      connection.destroy();
      return { data() {}, drained() {}, closed() {} };
    }
    this.#connections.add(connection);
    const handler = accept(connection);
    return {
      data: chunk => {
        if (clock.state === 'running') handler.data(chunk);
        else {
          // The buffer is reused as soon as this returns.
          const copy = Buffer.from(chunk);
          clock.deliver(() => handler.data(copy));
        }
      },
      drained: () => clock.deliver(() => handler.drained()),
      closed: error => {
        this.#connections.delete(connection);
        clock.deliver(() => handler.closed(error));
      },
    };
  }

  /** Closes all listeners and connections, as the end of a process does. */
  kill(): void {
    this.#isDead = true;
    for (const listener of this.#listeners) void listener.close();
    for (const connection of this.#connections) connection.destroy();
    this.#options.sockets.kill();
  }
}
