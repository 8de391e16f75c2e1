import dns from 'node:dns';
import net from 'node:net';
import type { TLSSocket } from 'node:tls';
import {
  type Connection,
  type ConnectionBudget,
  type ConnectionHandler,
  type Listener,
  type Logger,
  type Network,
  NetworkError,
} from '../model/ports.ts';
import type { TlsSettings } from '../model/security.ts';
import { formatHostPort } from '../settings/address.ts';
import { descriptorBudget } from './descriptor_budget.ts';
import { keepingLookup } from './keeping_lookup.ts';
import { listen } from './listen.ts';
import { NodeConnection, plainAddress } from './node_connection.ts';
import { realTimers } from './real_timers.ts';
import { sharedLookup } from './shared_lookup.ts';
import { SocketReader } from './socket_reader.ts';
import type { ClientCredentials, Place } from './tls/client_credentials.ts';
import { explainHandshake } from './tls/handshake_problems.ts';
import { HandshakeQueue } from './tls/handshake_queue.ts';
import type { ListenerCredentials } from './tls/listener_credentials.ts';

/** The system probes a silent peer after this time: a machine that lost its power does not close its connections. */
const KEEP_ALIVE_DELAY_MS = 60_000;
/** Failures to accept a connection are logged at most this often: they come in floods. */
const ACCEPT_WARNING_MS = 10_000;
/** Addresses of other nodes that are remembered. Above it, the one that was connected to longest ago goes. */
const MAX_PEER_HOSTS = 1_000;

const SOCKET_OPTIONS = {
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: KEEP_ALIVE_DELAY_MS,
} as const;

const WHAT_TO_DO: Readonly<Record<string, string>> = {
  EACCES: 'the system does not allow it (ports below 1024 need a privilege)',
  EADDRINUSE: 'another process listens there; stop it or choose another port',
  EADDRNOTAVAIL: 'this machine does not have that address',
  ECONNREFUSED: 'no process listens there',
  EMFILE: 'this process has too many open files; raise its limit (ulimit -n)',
  ENFILE: 'this machine has too many open files',
  ENOTFOUND: 'the host name is unknown',
  ETIMEDOUT: 'no answer in time',
};

interface NodeNetworkOptions {
  /** Whether open sockets keep the process running; true by default. */
  readonly keepsRunning?: boolean;
}

/** The TCP sockets of this machine. */
export class NodeNetwork implements Network {
  readonly #logger: Logger;
  readonly #keepsRunning: boolean;
  readonly #handshakes = new HandshakeQueue();
  /** The addresses that this process has connected to, which are those of other nodes. */
  readonly #peerHosts = new Set<string>();
  readonly #lookup = keepingLookup(
    sharedLookup(dns.lookup, () => realTimers.monotonic()),
    (delayMs, callback) => {
      const timer = realTimers.setTimeout(callback, delayMs).unref();
      return { cancel: () => realTimers.clearTimeout(timer) };
    },
  );
  #clients: ClientCredentials | undefined;

  constructor(logger: Logger, { keepsRunning = true }: NodeNetworkOptions = {}) {
    this.#logger = logger;
    this.#keepsRunning = keepsRunning;
  }

  get connectionBudget(): ConnectionBudget {
    return descriptorBudget();
  }

  async listen(
    host: string,
    port: number,
    accept: (connection: Connection) => ConnectionHandler,
    tls?: TlsSettings,
  ): Promise<Listener> {
    const security = tls && (await this.#secure(tls));
    const server = net.createServer({ ...SOCKET_OPTIONS, pauseOnConnect: true }, socket => {
      this.#handshakes.accepted();
      const connection =
        security === undefined
          ? NodeConnection.ofAccepted(socket)
          : security.connectionOf(socket, begin => this.#handshakes.add(this.#laneOf(socket), begin));
      if (!this.#keepsRunning) connection.unref();
      connection.attach(accept(connection));
    });
    if (!this.#keepsRunning) server.unref();
    return new Promise((resolve, reject) => {
      server.once('error', error => {
        security?.close();
        reject(networkError(error, 'listen on', host, port));
      });
      server.once('listening', () => {
        server.removeAllListeners('error');
        this.#warnOfAcceptErrors(server, host);
        resolve(new NodeListener(server, security));
      });
      listen(server, host, port);
    });
  }

  async connect(
    host: string,
    port: number,
    timeoutMs: number,
    attach: (connection: Connection) => ConnectionHandler,
    tls?: TlsSettings,
  ): Promise<Connection> {
    const secure = tls && (await this.#secureClient(tls));
    return new Promise((resolve, reject) => {
      const reader = new SocketReader();
      const place = {
        host,
        port,
        lookup: this.#lookup({
          isOpen: () => !socket.destroyed,
          changed: addresses => {
            if (!addresses.includes(socket.remoteAddress ?? ''))
              socket.destroy(new NetworkError('ECONNRESET', `${host} has another address now`));
          },
        }),
        ...SOCKET_OPTIONS,
        ...(secure ? reader.options : reader.roomOptions),
      };
      const socket: net.Socket = secure?.(place) ?? net.connect(place);
      let isConnected = false;
      const fail = (error: unknown): void => {
        realTimers.clearTimeout(timer);
        socket.destroy();
        const inHandshake = isConnected && !(error instanceof TimedOut);
        reject(
          inHandshake ? handshakeError(error, host, port) : networkError(error, 'connect to', host, port),
        );
      };
      const timer = realTimers.setTimeout(() => fail(new TimedOut()), timeoutMs);
      // This handler stays: an attempt that has timed out may still report an error.
      socket.on('error', fail);
      socket.once('connect', () => {
        isConnected = true;
      });
      socket.once(secure === undefined ? 'connect' : 'secureConnect', () => {
        // The server is not trusted: the error follows.
        if (socket.destroyed) return;
        realTimers.clearTimeout(timer);
        socket.off('error', fail);
        const connection = new NodeConnection(socket, reader);
        this.#rememberPeer(connection.remoteHost);
        if (!this.#keepsRunning) connection.unref();
        connection.attach(attach(connection));
        resolve(connection);
      });
    });
  }

  #rememberPeer(host: string): void {
    this.#peerHosts.delete(host);
    const [oldest] = this.#peerHosts.add(host);
    if (this.#peerHosts.size > MAX_PEER_HOSTS) this.#peerHosts.delete(oldest!);
  }

  /** Each listener has one lane for the handshakes from machines of nodes, and one for all others. */
  #laneOf({ localPort, remoteAddress = '' }: net.Socket): string {
    return `${localPort} ${this.#peerHosts.has(plainAddress(remoteAddress)) ? 'nodes' : 'clients'}`;
  }

  async addressesOf(name: string): Promise<readonly string[]> {
    try {
      return (await dns.promises.lookup(name, { all: true })).map(({ address }) => address);
    } catch {
      return [];
    }
  }

  /** TLS is loaded when it is first used: most commands and tests need none. */
  async #secure(settings: TlsSettings): Promise<ListenerCredentials> {
    const { ListenerCredentials } = await import('./tls/listener_credentials.ts');
    return ListenerCredentials.load(settings, this.#logger);
  }

  async #secureClient(settings: TlsSettings): Promise<(place: Place) => TLSSocket> {
    const { ClientCredentials } = await import('./tls/client_credentials.ts');
    this.#clients ??= new ClientCredentials(this.#logger);
    return this.#clients.connector(settings);
  }

  /**
   * Logs failures to accept a connection, mostly because too many files are open. The system then drops the client, and
   * the listener goes on.
   */
  #warnOfAcceptErrors(server: net.Server, host: string): void {
    let lastMs = -Infinity;
    server.on('error', error => {
      if (realTimers.monotonic() - lastMs < ACCEPT_WARNING_MS) return;
      lastMs = realTimers.monotonic();
      this.#logger.warn('Cannot accept a connection', { host, error });
    });
  }
}

class NodeListener implements Listener {
  readonly port: number;
  readonly tls: ListenerCredentials | undefined;
  readonly #server: net.Server;

  constructor(server: net.Server, tls: ListenerCredentials | undefined) {
    this.#server = server;
    this.tls = tls;
    this.port = (server.address() as net.AddressInfo).port;
  }

  async close(): Promise<void> {
    // The port is free when this returns. The callback would wait until all connections have ended.
    this.#server.close();
    this.tls?.close();
  }
}

class TimedOut extends Error {
  readonly code = 'ETIMEDOUT';
}

function handshakeError(error: unknown, host: string, port: number): NetworkError {
  const why = explainHandshake(error as NodeJS.ErrnoException);
  return new NetworkError('ETLS', `Cannot connect to ${formatHostPort({ host, port })} with TLS: ${why}`);
}

function networkError(error: unknown, action: string, host: string, port: number): NetworkError {
  const { code } = error as NodeJS.ErrnoException;
  // Node's own error codes begin with ERR_. They are bugs, such as an invalid port.
  if (code === undefined || code.startsWith('ERR_')) throw error;
  return new NetworkError(
    code,
    `Cannot ${action} ${formatHostPort({ host, port })}: ${code}: ${WHAT_TO_DO[code] ?? 'the system refuses'}`,
  );
}
