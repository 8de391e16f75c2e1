import type { Random } from '../model/ports.ts';
import type { EventTime } from './event_time.ts';
import { SimulatedHost } from './simulated_host.ts';
import { type LinkQuality, SimulatedLink } from './simulated_link.ts';

/** A fast local network. */
const GOOD_LINK: LinkQuality = { latencyMs: 0.2, jitterMs: 0.1, bytesPerMs: 1_250_000, loss: 0 };
/** From a host to itself. */
const LOOPBACK_LINK: LinkQuality = { latencyMs: 0.02, jitterMs: 0, bytesPerMs: Infinity, loss: 0 };

interface SimulatedNetworkOptions {
  readonly time: EventTime;
  readonly random: Random;
  /** The quality that every link between two hosts has at first. */
  readonly quality?: Partial<LinkQuality>;
  /** Whether the systems send parts of files by themselves; false by default. */
  readonly sendsFiles?: boolean;
}

/**
 * The network of a simulated world: hosts by name, and between any two hosts a link in each direction, which can be
 * slow, lossy or blocked. Connections behave like TCP's. Bytes arrive complete and in order, or the connection
 * breaks. Lost packets are sent again, after growing delays. A process that dies closes its connections; a machine
 * that loses power does not.
 */
export class SimulatedNetwork {
  readonly time: EventTime;
  readonly random: Random;
  readonly sendsFiles: boolean;
  readonly #quality: LinkQuality;
  readonly #hosts = new Map<string, SimulatedHost>();
  /** By `from>to`. */
  readonly #links = new Map<string, SimulatedLink>();
  /** Called with all bytes that are sent. Must be set before the first connection. */
  onSend: ((from: string, to: string, bytes: Uint8Array) => void) | undefined;

  constructor({ time, random, quality, sendsFiles = false }: SimulatedNetworkOptions) {
    this.sendsFiles = sendsFiles;
    this.time = time;
    this.random = random;
    this.#quality = { ...GOOD_LINK, ...quality };
  }

  /** The machine with that name. It is created if there is none. */
  host(name: string): SimulatedHost {
    let host = this.#hosts.get(name);
    if (host === undefined) {
      host = new SimulatedHost(this, name);
      this.#hosts.set(name, host);
    }
    return host;
  }

  find(name: string): SimulatedHost | undefined {
    return this.#hosts.get(name);
  }

  /** The link from one host to another. */
  link(from: string, to: string): SimulatedLink {
    const key = `${from}>${to}`;
    let link = this.#links.get(key);
    if (link === undefined) {
      const quality = from === to ? LOOPBACK_LINK : this.#quality;
      const [source, target] = [this.host(from), this.host(to)];
      link = new SimulatedLink(this.time, this.random, quality, () => source.isOn && target.isOn);
      const { onSend } = this;
      if (onSend !== undefined) link.onSend = bytes => onSend(from, to, bytes);
      this.#links.set(key, link);
    }
    return link;
  }

  /** Blocks everything from the first group of hosts to the second, but not the other direction. */
  block(from: readonly string[], to: readonly string[]): void {
    for (const source of from)
      for (const target of to) this.link(source, target).isBlocked = source !== target;
  }

  /** Cuts the groups off from each other, in both directions. */
  partition(...groups: readonly (readonly string[])[]): void {
    for (const left of groups) for (const right of groups) if (left !== right) this.block(left, right);
  }

  /** Whether the link has no fault. */
  isSound(from: string, to: string): boolean {
    const { isCutOff, quality } = this.link(from, to);
    return !isCutOff && (from === to || quality === this.#quality);
  }

  /** Ends all faults of links and name servers. */
  heal(): void {
    for (const host of this.#hosts.values()) host.hasNameServer = true;
    for (const [key, link] of this.#links) {
      const [from, to] = key.split('>');
      link.isBlocked = false;
      link.closedPort = undefined;
      link.maxPacketBytes = Infinity;
      link.quality = from === to ? LOOPBACK_LINK : this.#quality;
    }
  }
}
