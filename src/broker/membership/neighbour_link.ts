import { ApiVersions } from '../../messages/18_api_versions.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { BrokerEpoch } from '../../model/ids.ts';
import type { Timer } from '../../model/ports.ts';
import { PeerConnection, type PeerConnectionOptions } from '../../peers/peer_connection.ts';
import type { Endpoint } from '../../peers/peer_sender.ts';

/** A process of a broker. */
interface BrokerProcess {
  readonly endpoint: Endpoint;
  readonly epoch: BrokerEpoch;
}

type State = 'connecting' | 'answering' | 'silent' | 'doubtful' | 'closed';

/** An ApiVersions request, which every node answers at once. */
const QUESTION = { clientSoftwareName: 'odradek', clientSoftwareVersion: '0' };
/** Requests of clients no longer wait for a broker that has not answered within this time. */
const ANSWER_MS = 500;
/** A connection with an unanswered request is closed after this time. */
const SILENCE_MS = 2_000;
/**
 * The pauses between attempts to connect. The system may accept connections for a moment after the process has ended,
 * until it has closed its sockets.
 */
const CONNECT_AGAIN_MS = [0, 5, 20, 80, 320, 1_000] as const;
/** By this time the controller has fenced a dead broker. Clients get their answers after it in any case. */
const MAX_DOUBT_MS = 2_000;

/**
 * A connection to a process of another broker, over which this broker checks that the process is alive.
 *
 *     connecting → answering     the process answered
 *     connecting → silent        the process did not answer in time
 *     answering → silent         the same: the process hangs, or the network is down
 *     silent → answering         the process answered
 *     answering → doubtful       the other side closed the connection, which is opened again at once
 *     silent → doubtful          the same, or the other side refused a connection
 *     doubtful → answering       the process answered, so only the connection had ended
 *     doubtful → silent          the machine does not respond
 *     doubtful → connecting      the doubt has lasted for too long
 *     any → closed
 */
export class NeighbourLink {
  readonly epoch: BrokerEpoch;
  readonly #endpoint: Endpoint;
  readonly #options: PeerConnectionOptions;
  /** Called when the process is no longer doubtful. */
  readonly #decided: () => void;
  #connection: PeerConnection | undefined;
  #state: State = 'connecting';
  /** Number of failed attempts to connect since the last answer. */
  #attempts = 0;
  /** The time since which the process has not answered; undefined while it answers. */
  #unansweredSinceMs: number | undefined;
  #connecting: Timer | undefined;
  #doubt: Timer | undefined;

  constructor(options: PeerConnectionOptions, { endpoint, epoch }: BrokerProcess, decided: () => void) {
    this.#options = options;
    this.#endpoint = endpoint;
    this.epoch = epoch;
    this.#decided = decided;
    this.#connect();
  }

  /** Whether the process has probably ended, although the metadata still has the broker as alive. */
  get isDoubtful(): boolean {
    return this.#state === 'doubtful';
  }

  /** The time for which the process has left checks unanswered. */
  get silentMs(): number {
    return this.#unansweredSinceMs === undefined
      ? 0
      : this.#options.clock.monotonicMs() - this.#unansweredSinceMs;
  }

  /** Asks the process for an answer. Resolves when the answer arrives, or when there is no use in waiting for it. */
  async check(): Promise<void> {
    const connection = this.#connection;
    if (connection === undefined || this.#state === 'doubtful' || this.#state === 'silent') return;
    await this.#orSilent(this.#ask(connection));
  }

  async #ask(connection: PeerConnection): Promise<void> {
    const answer = await connection.send(ApiVersions, QUESTION, { timeoutMs: SILENCE_MS });
    if (!failed(answer) && connection === this.#connection) this.#answered();
  }

  #connect(): void {
    const connection = new PeerConnection(this.#endpoint, SILENCE_MS, {
      ...this.#options,
      ended: reason => {
        if (connection === this.#connection) this.#ended(reason);
      },
    });
    this.#connection = connection;
    const opened = connection.opened.then(problem => {
      if (problem === undefined && connection === this.#connection) this.#answered();
    });
    void this.#orSilent(opened);
  }

  /** Waits for an answer. Without one the process becomes silent. */
  #orSilent(answer: Promise<void>): Promise<void> {
    return new Promise(resolve => {
      const connection = this.#connection;
      const timer = this.#options.clock.startTimer(ANSWER_MS, () => {
        if (connection === this.#connection && this.#state !== 'closed') this.#become('silent');
        resolve();
      });
      void answer.then(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  #answered(): void {
    this.#attempts = 0;
    this.#unansweredSinceMs = undefined;
    this.#become('answering');
  }

  #ended({ code }: Failure): void {
    this.#connection = undefined;
    this.#unansweredSinceMs ??= this.#options.clock.monotonicMs();
    // If this side closed the connection, or the process never answered, the end of the connection proves nothing.
    if (this.#state !== 'connecting' && code !== Errors.REQUEST_TIMED_OUT) this.#become('doubtful');
    const pauseMs = CONNECT_AGAIN_MS[Math.min(this.#attempts++, CONNECT_AGAIN_MS.length - 1)]!;
    this.#connecting = this.#options.clock.startTimer(pauseMs, () => this.#connect());
  }

  #become(state: State): void {
    if (this.#state === state || this.#state === 'closed') return;
    this.#state = state;
    this.#doubt?.cancel();
    if (state === 'doubtful')
      this.#doubt = this.#options.clock.startTimer(MAX_DOUBT_MS, () => this.#become('connecting'));
    else this.#decided();
  }

  close(): void {
    this.#become('closed');
    this.#connecting?.cancel();
    const connection = this.#connection;
    this.#connection = undefined;
    connection?.close();
  }
}
