import { MAX_STREAM_UNSENT_BYTES } from '../model/limits.ts';
import type { Clock, Timer } from '../model/ports.ts';
import type { AccessCheck } from './visitor.ts';

/** Short enough that proxies do not close the connection as idle. */
const HEARTBEAT_MS = 15_000;

export interface EventStreamOptions {
  readonly clock: Clock;
  /** Aborted when the client ends its request. */
  readonly signal: AbortSignal;
  /** Called before each event. A reason ends the stream, as its last event `problem`. */
  readonly checkAccess: AccessCheck;
  /** Called once, when either side has closed the stream. */
  readonly closed?: () => void;
}

/**
 * Server-sent events to one client. If the client reads too slowly, events are dropped instead of buffered without
 * limit.
 */
export class EventStream {
  readonly response: Response;
  readonly #options: EventStreamOptions;
  readonly #encoder = new TextEncoder();
  #controller!: ReadableStreamDefaultController<Uint8Array>;
  #heartbeat: Timer | undefined;
  #lastId = 0;
  #isClosed = false;

  constructor(options: EventStreamOptions) {
    this.#options = options;
    const body = new ReadableStream<Uint8Array>(
      {
        start: controller => {
          this.#controller = controller;
        },
        cancel: () => this.close(),
      },
      new ByteLengthQueuingStrategy({ highWaterMark: MAX_STREAM_UNSENT_BYTES }),
    );
    this.response = new Response(body, {
      headers: {
        'content-type': 'text/event-stream; charset=utf-8',
        'cache-control': 'no-store',
        // Otherwise some proxies buffer the events.
        'x-accel-buffering': 'no',
      },
    });
    options.signal.addEventListener('abort', () => this.close(), { once: true });
    if (options.signal.aborted) this.close();
    else this.#beat();
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Whether the buffer has room for another event. */
  get hasRoom(): boolean {
    return !this.#isClosed && (this.#controller.desiredSize ?? 0) > 0;
  }

  /** @returns false if the stream is closed or its buffer is full, so that nothing was sent */
  send(event: string, data: unknown): boolean {
    this.closeIfDenied();
    if (!this.hasRoom) return false;
    this.#enqueue(event, data);
    return true;
  }

  /** Ends the stream if its reader has lost the login or the right. */
  closeIfDenied(): void {
    const error = this.#isClosed ? undefined : this.#options.checkAccess();
    if (error === undefined) return;
    this.#enqueue('problem', { error });
    this.close();
  }

  #enqueue(event: string, data: unknown): void {
    this.#lastId++;
    const text = `event: ${event}\nid: ${this.#lastId}\ndata: ${JSON.stringify(data)}\n\n`;
    this.#controller.enqueue(this.#encoder.encode(text));
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#heartbeat?.cancel();
    try {
      this.#controller.close();
    } catch {
      // The client has already cancelled the stream.
    }
    this.#options.closed?.();
  }

  #beat(): void {
    if (this.#isClosed) return;
    if (this.hasRoom) this.#controller.enqueue(this.#encoder.encode(': still here\n\n'));
    this.#heartbeat = this.#options.clock.startTimer(HEARTBEAT_MS, () => this.#beat());
  }
}
