import type { Random } from '../model/ports.ts';
import type { EventTime } from './event_time.ts';

/** How a link carries bytes from one host to another. */
export interface LinkQuality {
  /** In one direction. */
  readonly latencyMs: number;
  /** A random addition to the latency, up to this. */
  readonly jitterMs: number;
  /** For all connections of the link together; Infinity for no limit. */
  readonly bytesPerMs: number;
  /** The probability that a packet is lost and has to be sent again. */
  readonly loss: number;
}

/** The link from one host to another, in this direction only. All connections between them share it. */
export class SimulatedLink {
  readonly #time: EventTime;
  readonly #random: Random;
  readonly #isUp: () => boolean;
  /** When the last byte that was sent leaves the host. */
  #busyUntilMs = 0;
  #lastResendMs = 0;
  quality: LinkQuality;
  /** Whether a network partition lets nothing through. */
  isBlocked = false;
  /** A port of the target for which a firewall drops all packets. */
  closedPort: number | undefined;
  /** Larger packets are dropped, as on a path whose MTU is smaller than its ends believe. */
  maxPacketBytes = Infinity;
  /** Called with everything that is sent over the link. */
  onSend: ((bytes: Uint8Array) => void) | undefined;

  constructor(time: EventTime, random: Random, quality: LinkQuality, isUp: () => boolean) {
    this.#time = time;
    this.#random = random;
    this.quality = quality;
    this.#isUp = isUp;
  }

  /** Whether some connections can't get through, however often they try. */
  get isCutOff(): boolean {
    return this.isBlocked || this.closedPort !== undefined || this.maxPacketBytes < Infinity;
  }

  /** Whether nothing gets through now: the link is blocked, or one of its hosts has no power. */
  get isDown(): boolean {
    return this.isBlocked || !this.#isUp();
  }

  /** Whether a packet that is sent now is lost. */
  loses(port = 0, sizeBytes = 0): boolean {
    if (port === this.closedPort || sizeBytes > this.maxPacketBytes) return true;
    return this.isDown || (this.quality.loss > 0 && this.#random.fraction() < this.quality.loss);
  }

  /** When each packet that was lost so far has been sent again, even if its process has given up on it. */
  get lastResendMs(): number {
    return this.#lastResendMs;
  }

  resendsIn(delayMs: number): void {
    this.#lastResendMs = Math.max(this.#lastResendMs, this.#time.nowMs + delayMs);
  }

  /** Time that a packet of this size takes if it is sent now. */
  delayMs(sizeBytes: number): number {
    const { latencyMs, jitterMs, bytesPerMs } = this.quality;
    const now = this.#time.nowMs;
    this.#busyUntilMs = Math.max(this.#busyUntilMs, now) + sizeBytes / bytesPerMs;
    const jitter = jitterMs > 0 ? jitterMs * this.#random.fraction() : 0;
    return this.#busyUntilMs - now + latencyMs + jitter;
  }
}
