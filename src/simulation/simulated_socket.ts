import { assert } from '../model/assert.ts';
import {
  type Connection,
  type ConnectionHandler,
  type FileRange,
  NetworkError,
  type Random,
  type Timer,
} from '../model/ports.ts';
import type { SimulatedClock } from './simulated_clock.ts';
import { SimulatedFileRange } from './simulated_file_range.ts';
import type { SimulatedLink } from './simulated_link.ts';

/** The most bytes that are on their way between the two processes in one direction, as in the systems' buffers. */
const WINDOW_BYTES = 256 * 1024;
/** The most bytes that arrive at once. */
const SEGMENT_BYTES = 64 * 1024;
/** One segment in this many is split at a random place, because no code may depend on where a stream is split. */
const SPLIT_ONE_IN = 8;
/**
 * Lost segments are sent again: after the first delay, then after twice the last one up to the longest, until there
 * were too many.
 */
const FIRST_RETRY_MS = 200;
const LONGEST_RETRY_MS = 120_000;
const MAX_RETRIES = 15;
/** The timeouts of real connections. */
const FLUSH_STALL_MS = 10_000;
const HALF_OPEN_MS = 2_000;
/** The delay of the first keep-alive probe (`io/node_network.ts`), and ten probes without an answer. */
const KEEP_ALIVE_MS = 70_000;

type Segment = Buffer | 'end' | 'reset';

interface Unsent {
  readonly chunk: Uint8Array | SimulatedFileRange;
  sentBytes: number;
}

/** The delay before the next attempt; undefined when there were enough. */
function retryDelayMs(failures: number): number | undefined {
  return failures > MAX_RETRIES
    ? undefined
    : Math.min(FIRST_RETRY_MS * 2 ** (failures - 1), LONGEST_RETRY_MS);
}

interface SocketOptions {
  readonly clock: SimulatedClock;
  readonly random: Random;
  /** The link to the other side. */
  readonly link: SimulatedLink;
  readonly remoteHost: string;
  readonly remotePort: number;
  readonly sendsFiles: boolean;
  /** Called when the system has forgotten the socket. */
  readonly forget: (socket: SimulatedSocket) => void;
}

/**
 * One side of a connection in the simulated world: the handle of the process, and the part of the system, which
 * continues when the process is paused or dead.
 *
 * States: open → closing (by {@link close}, or when the peer has closed its side: the rest is sent, and what still
 * arrives is dropped) → closed. In every state the system still sends what it has accepted.
 */
export class SimulatedSocket implements Connection {
  readonly remoteHost: string;
  readonly remotePort: number;
  readonly sendsFiles: boolean;
  readonly #clock: SimulatedClock;
  readonly #random: Random;
  readonly #link: SimulatedLink;
  readonly #forget: (socket: SimulatedSocket) => void;
  #peer: SimulatedSocket | undefined;
  #handler: ConnectionHandler | undefined;
  #state: 'open' | 'closing' | 'closed' = 'open';
  #isPaused = false;
  #timer: Timer | undefined;

  /** Written by the process, but not accepted by the system yet. */
  readonly #unsent: Unsent[] = [];
  #unsentBytes = 0;
  /** Whether a write left bytes unsent, and `drained` was not called since. */
  #isBehind = false;
  /** Accepted by the system, but not yet by the peer's process: {@link WINDOW_BYTES} at most. */
  #inFlightBytes = 0;
  /** Accepted by the system, but not on the link yet: empty unless {@link #retry} is set. */
  readonly #outgoing: Segment[] = [];
  #retry: Timer | undefined;
  #failures = 0;
  /** Until then nothing gets through from this side, whatever the link does. */
  #stalledUntilMs = 0;
  #lastArrivalMs = 0;
  #isEndSent = false;

  /** Arrived, but not delivered yet. */
  readonly #arrived: Buffer[] = [];
  #isEndReceived = false;
  /** Delivered, but the sender does not know it, because the way back was blocked. */
  #unacknowledgedBytes = 0;
  #acknowledgementRetry: Timer | undefined;
  #acknowledgementFailures = 0;

  constructor({ clock, random, link, remoteHost, remotePort, sendsFiles, forget }: SocketOptions) {
    this.#clock = clock;
    this.#random = random;
    this.#link = link;
    this.remoteHost = remoteHost;
    this.remotePort = remotePort;
    this.sendsFiles = sendsFiles;
    this.#forget = forget;
  }

  /** Connects the two sockets. */
  static join(left: SimulatedSocket, right: SimulatedSocket): void {
    left.#peer = right;
    right.#peer = left;
  }

  /** From now on `handler` gets the events of the connection. */
  attach(handler: ConnectionHandler): void {
    this.#handler = handler;
    this.#deliverSoon();
  }

  get isClosed(): boolean {
    return this.#state === 'closed';
  }

  get unsentBytes(): number {
    return this.#state === 'closed' ? 0 : this.#unsentBytes;
  }

  write(chunks: readonly (Uint8Array | FileRange)[]): void {
    if (this.#state !== 'open') return;
    for (const chunk of chunks) {
      if (chunk.byteLength === 0) continue;
      assert(chunk instanceof Uint8Array || chunk instanceof SimulatedFileRange, 'a file of another host');
      this.#unsent.push({ chunk, sentBytes: 0 });
      this.#unsentBytes += chunk.byteLength;
    }
    this.#takeUnsent();
    if (this.#unsentBytes > 0) this.#isBehind = true;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (this.#state !== 'open' || !this.#isPaused) return;
    this.#isPaused = false;
    this.#deliverSoon();
  }

  close(): void {
    if (this.#state === 'open') this.#beginClosing();
  }

  destroy(): void {
    if (this.#state === 'closed') return;
    this.#abandon();
    this.#tellClosed();
  }

  /** The process is dead: the system closes the connection. */
  kill(): void {
    if (this.#state !== 'closed') this.#abandon();
  }

  /** Breaks the connection, on this side at once. */
  reset(): void {
    const peer = this.#peer;
    this.#break('ECONNRESET');
    if (peer !== undefined) this.#clock.time.schedule(this.#link.delayMs(0), () => peer.#break('ECONNRESET'));
  }

  /** Lets nothing through from this side until then. Segments are sent again until they get through. */
  stall(untilMs: number): void {
    this.#stalledUntilMs = untilMs;
  }

  get #isStalled(): boolean {
    return this.#stalledUntilMs > 0 && this.#clock.time.nowMs < this.#stalledUntilMs;
  }

  /** The machine has no power: the peer is not told. */
  vanish(): void {
    this.#enterClosed();
    this.#stopSending();
    const peer = this.#peer;
    if (peer === undefined) return;
    this.#clock.time.schedule(KEEP_ALIVE_MS, () => {
      // The system probes only while it has nothing to send.
      if (!peer.isClosed && peer.#retry === undefined) peer.#break('ETIMEDOUT');
    });
  }

  // The sending side.

  /** Lets the system accept as much as the window allows. */
  #takeUnsent(): void {
    while (this.#unsentBytes > 0 && this.#inFlightBytes < WINDOW_BYTES) {
      const room = Math.min(SEGMENT_BYTES, this.#unsentBytes, WINDOW_BYTES - this.#inFlightBytes);
      const isSplit = this.#random.fraction() * SPLIT_ONE_IN < 1;
      const segment = this.#takeBytes(isSplit ? 1 + Math.floor(this.#random.fraction() * room) : room);
      if (segment === undefined) {
        this.#abandon();
        this.#tellClosed(new NetworkError('EIO', 'A part of a file could not be sent'));
        return;
      }
      this.#unsentBytes -= segment.length;
      this.#inFlightBytes += segment.length;
      this.#send(segment);
    }
    if (this.#state === 'closing' && this.#unsentBytes === 0) this.#endSending();
  }

  /**
   * The bytes are copied: once the system has accepted them, their owner may change them. Undefined if a part of a file
   * can't be read.
   */
  #takeBytes(count: number): Buffer | undefined {
    const segment = Buffer.allocUnsafe(count);
    let wholeChunks = 0;
    for (let filled = 0; filled < count; ) {
      const unsent = this.#unsent[wholeChunks]!;
      const { chunk, sentBytes } = unsent;
      const end = Math.min(chunk.byteLength, sentBytes + count - filled);
      const bytes =
        chunk instanceof Uint8Array ? chunk.subarray(sentBytes, end) : chunk.bytes(sentBytes, end);
      if (bytes === undefined) return undefined;
      segment.set(bytes, filled);
      filled += bytes.length;
      unsent.sentBytes = end;
      if (end === chunk.byteLength) wholeChunks++;
    }
    this.#unsent.splice(0, wholeChunks);
    return segment;
  }

  #send(segment: Segment): void {
    this.#outgoing.push(segment);
    if (this.#retry === undefined) this.#transmit();
  }

  #transmit(): void {
    for (let segment = this.#outgoing[0]; segment !== undefined; segment = this.#outgoing[0]) {
      const sizeBytes = typeof segment === 'string' ? 0 : segment.length;
      if (this.#isStalled || this.#link.loses(this.remotePort, sizeBytes)) {
        this.#transmitLater();
        return;
      }
      this.#failures = 0;
      this.#outgoing.shift();
      const { time } = this.#clock;
      if (typeof segment !== 'string') this.#link.onSend?.(segment);
      // Segments arrive in order, whatever the jitter.
      this.#lastArrivalMs = Math.max(this.#lastArrivalMs, time.nowMs + this.#link.delayMs(sizeBytes));
      const arriving = segment;
      time.schedule(this.#lastArrivalMs - time.nowMs, () => this.#peer!.#arrive(arriving));
    }
  }

  #transmitLater(): void {
    // A single lost packet is noticed soon, because packets after it arrive.
    const isQuick = this.#failures++ === 0 && !this.#link.isDown && !this.#isStalled;
    const delayMs = isQuick ? 2 * this.#link.quality.latencyMs : retryDelayMs(this.#failures);
    if (delayMs === undefined) {
      this.#break('ETIMEDOUT');
      return;
    }
    this.#link.resendsIn(delayMs);
    this.#retry = this.#clock.time.schedule(delayMs, () => {
      this.#retry = undefined;
      this.#transmit();
    });
  }

  #stopSending(): void {
    this.#outgoing.length = 0;
    this.#retry?.cancel();
    this.#retry = undefined;
    this.#acknowledgementRetry?.cancel();
  }

  /** The peer's process has accepted bytes. */
  #acknowledged(count: number): void {
    this.#inFlightBytes -= count;
    assert(this.#inFlightBytes >= 0, 'more was acknowledged than sent');
    if (this.#state === 'closed') return;
    this.#takeUnsent();
    if (!this.#isBehind || this.#unsentBytes > 0 || this.#state !== 'open') return;
    this.#isBehind = false;
    this.#clock.deliver(() => {
      if (this.#state === 'open' && this.#unsentBytes === 0) this.#handler?.drained();
    });
  }

  // The receiving side.

  #arrive(segment: Segment): void {
    if (this.#state === 'closed') {
      // The system does not know the connection any more.
      if (typeof segment !== 'string') this.#refuse();
    } else if (segment === 'reset') this.#break('ECONNRESET');
    else {
      if (segment === 'end') this.#isEndReceived = true;
      else this.#arrived.push(segment);
      this.#clock.deliver(() => this.#deliver());
    }
  }

  #refuse(): void {
    if (this.#link.loses()) return;
    this.#clock.time.schedule(this.#link.delayMs(0), () => this.#peer!.#break('ECONNRESET'));
  }

  #deliverSoon(): void {
    this.#clock.time.schedule(0, () => this.#clock.deliver(() => this.#deliver()));
  }

  /** Delivers the next chunk, or the end after the last one. */
  #deliver(): void {
    if (this.#handler === undefined || this.#state === 'closed') return;
    if (this.#isPaused && this.#state === 'open') return;
    const chunk = this.#arrived.shift();
    if (chunk === undefined) {
      if (this.#isEndReceived) this.#peerEnded();
      return;
    }
    this.#acknowledge(chunk.length);
    if (this.#arrived.length > 0 || this.#isEndReceived) this.#deliverSoon();
    if (this.#state === 'open') this.#handler.data(chunk);
    // Overwritten as by the next bytes, so that a handler that still uses the chunk is found.
    chunk.fill(0xbb);
  }

  #acknowledge(count: number): void {
    this.#unacknowledgedBytes += count;
    if (this.#acknowledgementRetry === undefined) this.#sendAcknowledgement();
  }

  #sendAcknowledgement(): void {
    this.#acknowledgementRetry = undefined;
    const peer = this.#peer!;
    if (this.#link.isDown) {
      const delayMs = retryDelayMs(++this.#acknowledgementFailures);
      if (delayMs === undefined) peer.#break('ETIMEDOUT');
      else {
        const { time } = this.#clock;
        this.#acknowledgementRetry = time.schedule(delayMs, () => this.#sendAcknowledgement());
      }
      return;
    }
    this.#acknowledgementFailures = 0;
    const count = this.#unacknowledgedBytes;
    this.#unacknowledgedBytes = 0;
    // If the sender has nothing to send, the time of the acknowledgement does not matter: this saves an event.
    if (peer.#unsentBytes === 0) peer.#acknowledged(count);
    else this.#clock.time.schedule(this.#link.delayMs(0), () => peer.#acknowledged(count));
  }

  // The end.

  #beginClosing(): void {
    this.#state = 'closing';
    if (this.#unsentBytes === 0) this.#endSending();
    else this.#watchFlush();
    // Data that still arrives is accepted and dropped.
    if (this.#arrived.length > 0) this.#deliverSoon();
  }

  /** Closes the connection if the peer accepts nothing more. */
  #watchFlush(): void {
    const before = this.#unsentBytes;
    this.#timer = this.#clock.startTimer(FLUSH_STALL_MS, () => {
      if (this.#unsentBytes === before) this.destroy();
      else this.#watchFlush();
    });
  }

  #endSending(): void {
    if (this.#isEndSent) return;
    this.#isEndSent = true;
    this.#send('end');
    this.#timer?.cancel();
    if (this.#isEndReceived) this.#end();
    else this.#timer = this.#clock.startTimer(HALF_OPEN_MS, () => this.#end());
  }

  #peerEnded(): void {
    if (this.#state === 'open') this.#beginClosing();
    else if (this.#isEndSent) this.#end();
  }

  /** Both sides are done, or the other one took too long. */
  #end(): void {
    if (this.#state === 'closed') return;
    this.#enterClosed();
    this.#handler?.closed();
  }

  #break(code: string): void {
    this.#stopSending();
    if (this.#state === 'closed') return;
    this.#enterClosed();
    const peer = `${this.remoteHost}:${this.remotePort}`;
    this.#tellClosed(new NetworkError(code, `The connection to ${peer} broke: ${code}`));
  }

  /**
   * Closes the connection as the system does for a process: what it has accepted is sent, but unread bytes cause a
   * reset.
   */
  #abandon(): void {
    const hasUnread = this.#arrived.length > 0;
    this.#enterClosed();
    if (!this.#isEndSent || hasUnread) this.#send(hasUnread ? 'reset' : 'end');
    this.#isEndSent = true;
  }

  #enterClosed(): void {
    this.#state = 'closed';
    this.#unsent.length = 0;
    this.#unsentBytes = 0;
    this.#arrived.length = 0;
    this.#timer?.cancel();
    this.#forget(this);
  }

  #tellClosed(error?: NetworkError): void {
    const { time } = this.#clock;
    time.schedule(0, () => this.#clock.deliver(() => this.#handler?.closed(error)));
  }
}
