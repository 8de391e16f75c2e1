import type { LookupFunction } from 'node:net';
import { keepingLookup } from '../io/keeping_lookup.ts';
import type { Random } from '../model/ports.ts';
import {
  type Connection,
  type ConnectionHandler,
  type Listener,
  type Network,
  NetworkError,
} from '../model/ports.ts';
import type { TlsSettings } from '../model/security.ts';
import type { EventTime } from './event_time.ts';
import type { SimulatedClock } from './simulated_clock.ts';
import { ConnectAttempt } from './simulated_connect.ts';
import type { SimulatedLink } from './simulated_link.ts';
import { SimulatedSocket } from './simulated_socket.ts';

type Accept = (connection: Connection) => ConnectionHandler;

const ANY_ADDRESS: ReadonlySet<string> = new Set(['', '0.0.0.0', '::']);
const LOOPBACK: ReadonlySet<string> = new Set(['localhost', '127.0.0.1', '::1']);
/** The first port that the system chooses. */
const FIRST_FREE_PORT = 32_768;
/** Connections that the system accepts before the process does. Further attempts get no answer. */
const LISTEN_BACKLOG = 1_024;

/** The network as its hosts use it. */
interface HostNetwork {
  readonly time: EventTime;
  readonly random: Random;
  readonly sendsFiles: boolean;
  find(name: string): SimulatedHost | undefined;
  link(from: string, to: string): SimulatedLink;
}

/** A machine in the simulated network. It has power from the first {@link open} until {@link powerOff}. */
export class SimulatedHost {
  readonly name: string;
  readonly network: HostNetwork;
  readonly listeners = new Map<number, SimulatedListener>();
  readonly #processes = new Set<SimulatedSockets>();
  #isOn = false;
  #nextPort = FIRST_FREE_PORT;
  /** Whether this machine gets answers when it asks for the address of a name. */
  hasNameServer = true;
  /** The machines to which names lead from here, while its name server has their old addresses. */
  readonly staleNames = new Map<string, string>();

  constructor(network: HostNetwork, name: string) {
    this.network = network;
    this.name = name;
  }

  get isOn(): boolean {
    return this.#isOn;
  }

  /** The network as the process of `clock` sees it, until that process dies. */
  open(clock: SimulatedClock): SimulatedSockets {
    this.#isOn = true;
    const sockets = new SimulatedSockets(this, clock);
    this.#processes.add(sockets);
    return sockets;
  }

  /** Cuts the power: all processes are gone, no peer is told, and attempts to connect get no answer. */
  powerOff(): void {
    this.#isOn = false;
    for (const process of this.#processes) process.vanish();
    this.#processes.clear();
  }

  /** Called by a process that died. */
  forget(process: SimulatedSockets): void {
    this.#processes.delete(process);
  }

  /** A port without a listener. */
  freePort(): number {
    do {
      this.#nextPort = this.#nextPort === 65_535 ? FIRST_FREE_PORT : this.#nextPort + 1;
    } while (this.listeners.has(this.#nextPort));
    return this.#nextPort;
  }
}

/** The simulated network as one process sees it. Its listeners and connections end with the process. */
export class SimulatedSockets implements Network {
  readonly host: SimulatedHost;
  readonly clock: SimulatedClock;
  readonly #sockets = new Set<SimulatedSocket>();
  readonly #listeners = new Set<SimulatedListener>();
  readonly #attempts = new Set<ConnectAttempt>();
  readonly #lookup: LookupFunction;
  #isDead = false;
  /** The names that this process has resolved. */
  readonly knownNames = new Set<string>();
  /** The end of the last fault of this process's connections. */
  disturbedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(host: SimulatedHost, clock: SimulatedClock) {
    this.host = host;
    this.clock = clock;
    this.#lookup = keepingLookup(
      (name, _options, callback) => {
        if (host.hasNameServer) this.knownNames.add(name);
        callback(host.hasNameServer ? null : networkError('EAI_AGAIN', 'resolve', name, 0), name);
      },
      // The simulated name server answers at once.
      () => ({ cancel: () => {} }),
    )();
  }

  /** The process dies (kill -9): the system closes its connections, so that the peers notice. */
  kill(): void {
    this.#die(socket => socket.kill());
  }

  /** Breaks every connection, as if something on the way had forgotten them. Both sides notice. */
  resetConnections(): void {
    this.disturbedUntilMs = Math.max(this.disturbedUntilMs, this.clock.time.nowMs);
    for (const socket of [...this.#sockets]) socket.reset();
  }

  /** Stalls the connections for which `isDrawn` returns true: what they send arrives after this time. */
  stallConnections(untilMs: number, isDrawn: () => boolean): void {
    this.disturbedUntilMs = Math.max(this.disturbedUntilMs, untilMs);
    for (const socket of this.#sockets) if (isDrawn()) socket.stall(untilMs);
  }

  /** The machine lost its power, and the process with it. */
  vanish(): void {
    this.#die(socket => socket.vanish());
  }

  /** With `tls`, the listener takes only connections with `tls`. Their bytes are not encrypted. */
  async listen(host: string, port: number, accept: Accept, tls?: TlsSettings): Promise<Listener> {
    const { listeners, name } = this.host;
    if (this.#isDead) return new Promise(() => {});
    if (!ANY_ADDRESS.has(host) && !LOOPBACK.has(host) && host !== name) {
      throw networkError('EADDRNOTAVAIL', 'listen on', host, port);
    }
    if (listeners.has(port)) throw networkError('EADDRINUSE', 'listen on', host, port);
    const chosen = port === 0 ? this.host.freePort() : port;
    const listener = new SimulatedListener(this, accept, {
      port: chosen,
      isLoopback: LOOPBACK.has(host),
      hasTls: tls !== undefined,
    });
    listeners.set(chosen, listener);
    this.#listeners.add(listener);
    return listener;
  }

  connect(
    host: string,
    port: number,
    timeoutMs: number,
    attach: Accept,
    tls?: TlsSettings,
  ): Promise<Connection> {
    const target = {
      host: this.host.staleNames.get(host) ?? host,
      port,
      isLoopback: LOOPBACK.has(host),
      hasTls: tls !== undefined,
    };
    return new Promise((resolve, reject) => {
      if (this.#isDead) return;
      const attempt = new ConnectAttempt(this, target, outcome => {
        timer.cancel();
        this.#attempts.delete(attempt);
        if (typeof outcome === 'string') {
          reject(networkError(outcome, 'connect to', host, port));
          return;
        }
        outcome.attach(attach(outcome));
        resolve(outcome);
      });
      const timer = this.clock.startTimer(timeoutMs, () => attempt.end('ETIMEDOUT'));
      this.#attempts.add(attempt);
      this.#lookup(host, {}, error => (error === null ? attempt.start() : attempt.end('EAI_AGAIN')));
    });
  }

  /** Hosts of the simulated network have names only. */
  async addressesOf(name: string): Promise<readonly string[]> {
    return [name];
  }

  /** This host's end of a connection to another one. */
  createSocket(remote: Pick<SimulatedHost, 'name'>, remoteHost: string, remotePort: number): SimulatedSocket {
    const { network } = this.host;
    const socket = new SimulatedSocket({
      clock: this.clock,
      random: network.random,
      link: network.link(this.host.name, remote.name),
      remoteHost,
      remotePort,
      sendsFiles: network.sendsFiles,
      forget: closed => this.#sockets.delete(closed),
    });
    if (this.#isDead) socket.vanish();
    else this.#sockets.add(socket);
    return socket;
  }

  closeListener(listener: SimulatedListener): void {
    this.#listeners.delete(listener);
    if (this.host.listeners.get(listener.port) === listener) this.host.listeners.delete(listener.port);
  }

  #die(end: (socket: SimulatedSocket) => void): void {
    this.#isDead = true;
    for (const listener of [...this.#listeners]) this.closeListener(listener);
    for (const attempt of this.#attempts) attempt.abandon();
    for (const socket of [...this.#sockets]) end(socket);
    this.host.forget(this);
  }
}

/** A port on which a process accepts connections. */
class SimulatedListener implements Listener {
  readonly port: number;
  readonly isLoopback: boolean;
  readonly hasTls: boolean;
  readonly sockets: SimulatedSockets;
  readonly #accept: Accept;
  /** Connections that the system has accepted, but the process has not seen. */
  #waiting = 0;

  constructor(
    sockets: SimulatedSockets,
    accept: Accept,
    { hasTls, isLoopback, port }: Pick<SimulatedListener, 'hasTls' | 'isLoopback' | 'port'>,
  ) {
    this.sockets = sockets;
    this.port = port;
    this.isLoopback = isLoopback;
    this.hasTls = hasTls;
    this.#accept = accept;
  }

  /** Whether the system ignores further attempts to connect. */
  get isFull(): boolean {
    return this.#waiting >= LISTEN_BACKLOG;
  }

  /** Whether the process still listens. */
  get isOpen(): boolean {
    return this.sockets.host.listeners.get(this.port) === this;
  }

  async close(): Promise<void> {
    this.sockets.closeListener(this);
  }

  /** The system has a connection for the process. */
  offer(socket: SimulatedSocket): void {
    this.#waiting++;
    this.sockets.clock.deliver(() => {
      this.#waiting--;
      // If the connection has broken or the listener was closed meanwhile, the process never sees it.
      if (socket.isClosed) return;
      if (this.isOpen) socket.attach(this.#accept(socket));
      else socket.destroy();
    });
  }
}

function networkError(code: string, action: string, host: string, port: number): NetworkError {
  return new NetworkError(code, `Cannot ${action} ${host}:${port}: ${code}`);
}
