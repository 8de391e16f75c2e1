import type { Timer } from '../model/ports.ts';
import type { SimulatedClock } from './simulated_clock.ts';
import type { SimulatedLink } from './simulated_link.ts';
import { SimulatedSocket } from './simulated_socket.ts';

/** The first wait before a lost packet of the handshake is repeated. Each wait is twice as long as the last. */
const RETRY_MS = 1_000;
/** How often the last packet of the handshake is repeated. If all are lost, only the client has the connection. */
const MAX_RETRIES = 5;

/** The parts of a simulated machine that a handshake uses. */
interface Host {
  readonly name: string;
  readonly network: { find(name: string): Host | undefined; link(from: string, to: string): SimulatedLink };
  readonly listeners: ReadonlyMap<number, Listener>;
  freePort(): number;
}

interface Sockets {
  readonly host: Host;
  readonly clock: SimulatedClock;
  createSocket(remote: Host, remoteHost: string, remotePort: number): SimulatedSocket;
}

interface Listener {
  readonly sockets: Sockets;
  readonly isLoopback: boolean;
  readonly isFull: boolean;
  readonly hasTls: boolean;
  offer(socket: SimulatedSocket): void;
}

interface Target {
  readonly host: string;
  readonly port: number;
  /** Whether the address means the machine itself. */
  readonly isLoopback: boolean;
  readonly hasTls: boolean;
}

type Outcome = SimulatedSocket | 'EAI_AGAIN' | 'ECONNREFUSED' | 'ENOTFOUND' | 'ETIMEDOUT' | 'ETLS';

/** An attempt to connect: a handshake of three packets, each repeated when it is lost. */
export class ConnectAttempt {
  readonly #from: Sockets;
  readonly #target: Target;
  readonly #tell: (outcome: Outcome) => void;
  readonly #localPort: number;
  #retry: Timer | undefined;
  #retries = 0;
  #isOver = false;

  /** @param tell called once, with the outcome */
  constructor(from: Sockets, target: Target, tell: (outcome: Outcome) => void) {
    this.#from = from;
    this.#target = target;
    this.#tell = tell;
    this.#localPort = from.host.freePort();
  }

  start(): void {
    const { host } = this.#from;
    const to = this.#target.isLoopback ? host : host.network.find(this.#target.host);
    if (to === undefined) this.#later(0, () => this.end('ENOTFOUND'));
    else this.#sendSyn(to);
  }

  /** Ends the attempt with this outcome, unless it has ended. */
  end(outcome: Outcome): void {
    if (this.#isOver) return;
    this.abandon();
    this.#from.clock.deliver(() => this.#tell(outcome));
  }

  /** Ends the attempt without reporting an outcome. */
  abandon(): void {
    this.#isOver = true;
    this.#retry?.cancel();
  }

  #sendSyn(to: Host): void {
    const from = this.#from.host;
    this.#send(from, to, () => {
      const listener = to.listeners.get(this.#target.port);
      if (listener === undefined || (listener.isLoopback && to !== from)) {
        this.#send(to, from, () => this.end('ECONNREFUSED'));
      } else if (!listener.isFull) this.#send(to, from, () => this.#establish(listener));
    });
    this.#retry = this.#later(RETRY_MS * 2 ** this.#retries++, () => this.#sendSyn(to));
  }

  #send(from: Host, to: Host, arrive: () => void): void {
    const link = from.network.link(from.name, to.name);
    if (link.loses(from === this.#from.host ? this.#target.port : 0)) return;
    this.#later(link.delayMs(0), arrive);
  }

  #later(delayMs: number, action: () => void): Timer {
    return this.#from.clock.time.schedule(delayMs, () => {
      if (!this.#isOver) action();
    });
  }

  /** The client has its connection. The third packet tells the server. */
  #establish(listener: Listener): void {
    if (this.#target.hasTls && !listener.hasTls) {
      this.end('ETLS');
      return;
    }
    const from = this.#from.host;
    const to = listener.sockets.host;
    const clientName = this.#target.isLoopback ? '127.0.0.1' : from.name;
    const client = this.#from.createSocket(to, this.#target.host, this.#target.port);
    const server = listener.sockets.createSocket(from, clientName, this.#localPort);
    SimulatedSocket.join(client, server);
    // A TLS listener ends connections in plain text.
    if (this.#target.hasTls === listener.hasTls) this.#sendAck(listener, server, 0);
    else server.close();
    this.end(client);
  }

  #sendAck(listener: Listener, server: SimulatedSocket, retries: number): void {
    const { host, clock } = this.#from;
    const link = host.network.link(host.name, listener.sockets.host.name);
    if (!link.loses()) clock.time.schedule(link.delayMs(0), () => listener.offer(server));
    else if (retries === MAX_RETRIES) server.vanish();
    else clock.time.schedule(RETRY_MS * 2 ** retries, () => this.#sendAck(listener, server, retries + 1));
  }
}
