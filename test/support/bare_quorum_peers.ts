import assert from 'node:assert/strict';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure, failed } from '../../src/model/failure.ts';
import type { Endpoint, PeerSender, ProbeResult, SendOptions } from '../../src/peers/peer_sender.ts';
import { decode, encodeToBuffer } from '../../src/protocol/codec.ts';
import type { Api, MessageInput, MessageOf } from '../../src/protocol/schema.ts';
import { parseVersions } from '../../src/protocol/versions.ts';
import type { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import type { BareQuorum } from './bare_quorum.ts';
import type { QuorumMember } from './bare_quorum_member.ts';

/** The other members of a bare quorum, as one process sees them: every message is encoded, delayed and decoded. */
export class MemberPeers implements PeerSender {
  readonly #quorum: BareQuorum;
  readonly #id: number;
  readonly #clock: SimulatedClock;

  constructor(quorum: BareQuorum, id: number, clock: SimulatedClock) {
    this.#quorum = quorum;
    this.#id = id;
    this.#clock = clock;
  }

  send<A extends Api>(
    endpoint: Endpoint,
    api: A,
    request: MessageInput<A['request']>,
    { timeoutMs }: SendOptions,
  ): Promise<MessageOf<A['response']> | Failure> {
    const target = this.#memberAt(endpoint);
    const version = parseVersions(api.request.versions).highest;
    this.#quorum.onSend?.({ from: this.#id, to: target.id, api, request });
    const bytes = encodeToBuffer(api.request, version, request);
    const timedOut = () => new Failure(Errors.REQUEST_TIMED_OUT, 'there was no response');
    return this.#exchange<MessageOf<A['response']> | Failure>(target, timeoutMs, timedOut, reply => {
      const broken = () => reply(new Failure(Errors.NETWORK_EXCEPTION, 'the connection broke'));
      if (!this.#accepts(target)) return broken();
      const process = target.process!;
      process.deaths.add(broken);
      process.clock.deliver(async () => {
        const decoded = decode(api.request, version, bytes);
        assert(!failed(decoded), String(decoded));
        const answer = await target.handle(api, decoded as never, version);
        process.deaths.delete(broken);
        if (target.process !== process) return;
        const read = decode(api.response, version, encodeToBuffer(api.response, version, answer as never));
        assert(!failed(read), String(read));
        reply(read as MessageOf<A['response']>);
      });
    });
  }

  probe(endpoint: Endpoint, timeoutMs: number): Promise<ProbeResult> {
    const target = this.#memberAt(endpoint);
    return this.#exchange<ProbeResult>(
      target,
      timeoutMs,
      () => 'unknown',
      reply => reply(this.#accepts(target) ? 'listening' : 'refused'),
    );
  }

  #memberAt({ host }: Endpoint): QuorumMember {
    return this.#quorum.member(Number(host.slice(1)));
  }

  #accepts({ id, isRunning }: QuorumMember): boolean {
    return isRunning && !this.#quorum.refused.has(`${this.#id}>${id}`);
  }

  /** Calls `serve` when a message has reached the target's machine, and brings its reply back. */
  #exchange<T>(
    target: QuorumMember,
    timeoutMs: number,
    timedOut: () => T,
    serve: (reply: (result: T) => void) => void,
  ): Promise<T> {
    return new Promise(resolve => {
      const timer = this.#clock.startTimer(timeoutMs, () => resolve(timedOut()));
      const finish = (result: T) => {
        timer.cancel();
        resolve(result);
      };
      const reply = (result: T) =>
        this.#carry(target.id, this.#id, () => this.#clock.deliver(() => finish(result)));
      this.#carry(this.#id, target.id, () => {
        if (!target.isPowerOff) serve(reply);
      });
    });
  }

  #carry(from: number, to: number, arrive: () => void): void {
    const { blocked, options, random, time } = this.#quorum;
    time.schedule((options.latencyMs ?? 1) * (0.5 + random.fraction()), () => {
      if (!blocked.has(`${from}>${to}`)) arrive();
    });
  }
}
