import type { ClientInfo } from '../../handlers/request_context.ts';
import { SaslHandshake } from '../../messages/17_sasl_handshake.ts';
import { ApiVersions } from '../../messages/18_api_versions.ts';
import { SaslAuthenticate } from '../../messages/36_sasl_authenticate.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { MAX_LOGIN_REQUESTS, MAX_LOGIN_WAITING_BYTES, MAX_STRING_BYTES } from '../../model/limits.ts';
import type { Clock, Timer } from '../../model/ports.ts';
import type { SaslMechanism } from '../../model/security.ts';
import { wait } from '../../model/wait.ts';
import type { FrameLimits } from '../../protocol/frame_assembler.ts';
import {
  decodeRequestBody,
  decodeRequestHeader,
  encodeResponse,
  type RequestFrame,
} from '../../protocol/framing.ts';
import type { Api } from '../../protocol/schema.ts';
import { bytesOf, type Sendable } from '../../protocol/writer.ts';
import type { SaslAnswer, SaslExchange, SaslIdentity } from '../../security/sasl/sasl_exchange.ts';
import type { ListenerSasl } from '../../settings/listener_security.ts';
import type { PendingRequest, RequestOutcome } from '../connections/client_connection.ts';
import type { RequestMemory } from '../requests/request_memory.ts';

/** A login that has ended. */
export interface EndedLogin {
  /** Undefined if the client did not get as far as to choose one. */
  readonly mechanism: SaslMechanism | undefined;
  /** The principal; for a refused login the one that the client gave, if any. */
  readonly principal: string | undefined;
  /** Why the login was refused, for the audit log; undefined if it succeeded. */
  readonly refused: string | undefined;
  /** Whether the client had logged in before on the same connection (KIP-368). */
  readonly isRenewal: boolean;
}

export interface LoginGateOptions {
  /** Gets the principal when the client has logged in. */
  readonly client: ClientInfo;
  readonly clock: Clock;
  /** The current settings of the listener. */
  readonly sasl: () => ListenerSasl;
  /** `connection.failed.authentication.delay.ms` */
  readonly failureDelayMs: number;
  /** Counts what clients sent before their login. */
  readonly memory: RequestMemory;
  readonly begin: (mechanism: SaslMechanism) => SaslExchange;
  /** Accepts the requests of clients that have logged in, and ApiVersions of all. */
  readonly accept: (frame: Buffer, client: ClientInfo) => PendingRequest | string;
  /** Called when a login begins or ends, and with it the limits of the client's frames. */
  readonly limited: (isLoggedIn: boolean) => void;
  readonly ended: (login: EndedLogin) => void;
  /** Called when the connection is closed because the client did not log in again. */
  readonly expired: () => void;
  readonly close: (reason: string) => void;
}

/** The only APIs that are decoded before the login. */
const LOGIN_APIS: ReadonlyMap<number, Api> = new Map(
  [ApiVersions, SaslHandshake, SaslAuthenticate].map(api => [api.key, api as Api]),
);
/** From this version of SaslHandshake on, the messages of the mechanism are requests; before, they are bare frames. */
const FIRST_HANDSHAKE_WITH_REQUESTS = 1;
/** A client that has not logged in after this time is gone or hostile. */
const LOGIN_TIMEOUT_MS = 30_000;
/** As in Kafka, a client may log in again once a second. */
const MIN_RENEWAL_MS = 1_000;
const REFUSED = 'it could not log in';
/** A refused client closes the connection itself. kafka-python does not see an answer that comes with the end of it. */
const REFUSED_MS = 500;
const NO_BYTES = Buffer.alloc(0);

/** Times are monotonic milliseconds. */
interface Session {
  readonly mechanism: SaslMechanism;
  readonly principal: string;
  readonly sinceMs: number;
  /** Infinity if the client need not log in again. */
  readonly untilMs: number;
}

/**
 * Encodes the answer to a message of the mechanism.
 * @returns undefined if there is no way to tell an error
 */
type EncodeAnswer = (answer: {
  readonly errorCode?: ErrorCode;
  readonly errorMessage?: string;
  readonly authBytes: Buffer;
  readonly sessionLifetimeMs?: bigint;
}) => Sendable | undefined;

/**
 * Lets the client of a connection log in with SASL before its requests are served.
 *
 *     choosing → proving → open → choosing (if the session ends)
 *     choosing, proving → refused
 *
 * In `choosing` the client may send one ApiVersions request and then SaslHandshake, in `proving` the messages of the
 * mechanism. Any other request closes the connection, and is not decoded.
 */
export class LoginGate {
  readonly #options: LoginGateOptions;
  #phase: 'choosing' | 'proving' | 'open' | 'refused' = 'choosing';
  #hasVersions = false;
  /** Set in `proving`. */
  #chosen: { readonly mechanism: SaslMechanism; readonly exchange: SaslExchange } | undefined;
  /** Whether the messages of the mechanism are bare frames. */
  #isBare = false;
  /** The last completed login. */
  #session: Session | undefined;
  /** Number of requests of this login. */
  #requests = 0;
  /** Bytes that the connection holds before its login, as counted in the memory of all. */
  #heldBytes = 0;
  /** Runs while the client logs in, and after a refusal. */
  #timer: Timer | undefined;

  constructor(options: LoginGateOptions) {
    this.#options = options;
  }

  /** The limits of the client's frames during its login. A bare message of a mechanism may be empty. */
  get limits(): FrameLimits {
    return { minBytes: 0, maxBytes: this.#options.sasl().maxReceiveBytes };
  }

  /** Starts the time limit, when requests of the connection are answered. */
  opened(): void {
    if (this.#phase === 'open' || this.#timer !== undefined) return;
    this.#timer = this.#options.clock.startTimer(LOGIN_TIMEOUT_MS, () =>
      this.#options.close(`it did not log in within ${LOGIN_TIMEOUT_MS / 1000} s`),
    );
  }

  /** Called when the connection has ended. */
  closed(): void {
    this.#timer?.cancel();
    this.#count(0);
  }

  /** Called with the number of bytes that wait for the rest of their frame. */
  held(bytes: number): void {
    if (this.#phase === 'open') return;
    this.#count(bytes);
    if (bytes > MAX_LOGIN_WAITING_BYTES && this.#options.memory.isFull) {
      this.#options.close('clients that have not logged in sent too much, and this one is among the largest');
    }
  }

  #count(bytes: number): void {
    this.#options.memory.remove(this.#heldBytes);
    this.#options.memory.add(bytes);
    this.#heldBytes = bytes;
  }

  /** @returns the request, or the reason to close the connection */
  accept(frame: Buffer): PendingRequest | string {
    const session = this.#session;
    if (this.#phase !== 'open' || session === undefined) return this.#loginRequest(frame);
    if (session.untilMs !== Infinity) {
      const nowMs = this.#options.clock.monotonicMs();
      if (keyOf(frame) === SaslHandshake.key && nowMs - session.sinceMs >= MIN_RENEWAL_MS) {
        this.#renew();
        return this.#loginRequest(frame);
      }
      if (nowMs >= session.untilMs) {
        this.#options.expired();
        return 'its session has ended, and it did not log in again';
      }
    }
    return this.#options.accept(frame, this.#options.client);
  }

  #renew(): void {
    this.#phase = 'choosing';
    this.#hasVersions = true;
    this.#requests = 0;
    this.#options.limited(false);
    this.opened();
  }

  #loginRequest(frame: Buffer): PendingRequest {
    let waiting = frame;
    return {
      isPipelined: false,
      description: { request: 'login', host: this.#options.client.host },
      run: () => {
        const next = waiting;
        waiting = NO_BYTES;
        return this.#answer(next);
      },
      done: () => {},
    };
  }

  /** Answers a request that arrived during a login. The login may be complete by now. */
  #answer(frame: Buffer): Promise<RequestOutcome> | RequestOutcome {
    if (this.#phase === 'open') return this.#serve(frame);
    if (this.#phase === 'refused') return { close: REFUSED };
    if (++this.#requests > MAX_LOGIN_REQUESTS) return { close: 'it sent more requests than a login needs' };
    const { exchange } = this.#chosen ?? {};
    if (this.#isBare && exchange !== undefined) {
      return this.#prove(exchange, frame, ({ errorCode, authBytes }) =>
        errorCode === undefined ? bareFrame(authBytes) : undefined,
      );
    }
    if (!LOGIN_APIS.has(keyOf(frame))) {
      return { close: 'it sent a request before it logged in: the client may have no SASL settings' };
    }
    const request = decodeRequestHeader(frame, LOGIN_APIS);
    if (failed(request)) return { close: request.message };
    if (request.api.key === ApiVersions.key) return this.#tellVersions(frame);
    return request.api.key === SaslHandshake.key ? this.#choose(request) : this.#authenticate(request);
  }

  #serve(frame: Buffer): Promise<RequestOutcome> | RequestOutcome {
    const request = this.#options.accept(frame, this.#options.client);
    return typeof request === 'string' ? { close: request } : request.run();
  }

  #tellVersions(frame: Buffer): Promise<RequestOutcome> | RequestOutcome {
    if (this.#hasVersions || this.#phase !== 'choosing') {
      return { close: 'it sent ApiVersions again instead of logging in' };
    }
    const answered = (outcome: RequestOutcome) => {
      this.#hasVersions = !isApiVersionsError(outcome);
      return outcome;
    };
    const outcome = this.#serve(frame);
    return outcome instanceof Promise ? outcome.then(answered) : answered(outcome);
  }

  #choose({ version, correlationId, body }: RequestFrame): Promise<RequestOutcome> | RequestOutcome {
    const request = decodeRequestBody(SaslHandshake, version, body);
    if (failed(request)) return { close: request.message };
    const { mechanisms } = this.#options.sasl();
    const encode = (errorCode: ErrorCode) =>
      encodeResponse(SaslHandshake, version, correlationId, { errorCode, mechanisms: [...mechanisms] });
    if (this.#phase !== 'choosing') {
      return this.#refuse(encode(Errors.ILLEGAL_SASL_STATE), { refused: 'SaslHandshake came twice' });
    }
    const mechanism = mechanisms.find(each => each === request.mechanism);
    if (mechanism === undefined) {
      const refused = 'the client chose a mechanism that is not in sasl.enabled.mechanisms';
      return this.#refuse(encode(Errors.UNSUPPORTED_SASL_MECHANISM), { refused });
    }
    this.#phase = 'proving';
    this.#isBare = version < FIRST_HANDSHAKE_WITH_REQUESTS;
    this.#chosen = { mechanism, exchange: this.#options.begin(mechanism) };
    return { frame: encode(Errors.NONE), muteMs: 0 };
  }

  #authenticate({ version, correlationId, body }: RequestFrame): Promise<RequestOutcome> | RequestOutcome {
    const request = decodeRequestBody(SaslAuthenticate, version, body);
    if (failed(request)) return { close: request.message };
    const encode: EncodeAnswer = answer =>
      encodeResponse(SaslAuthenticate, version, correlationId, {
        errorCode: 0,
        errorMessage: null,
        ...answer,
      });
    if (this.#chosen !== undefined) return this.#prove(this.#chosen.exchange, request.authBytes, encode);
    const errorMessage = 'SaslAuthenticate must follow SaslHandshake';
    const illegal = encode({ errorCode: Errors.ILLEGAL_SASL_STATE, errorMessage, authBytes: NO_BYTES });
    return this.#refuse(illegal, { refused: errorMessage });
  }

  #prove(
    exchange: SaslExchange,
    message: Buffer,
    encode: EncodeAnswer,
  ): Promise<RequestOutcome> | RequestOutcome {
    const answer = exchange.next(message);
    return answer instanceof Promise
      ? answer.then(result => this.#conclude(result, encode))
      : this.#conclude(answer, encode);
  }

  #conclude(answer: SaslAnswer, encode: EncodeAnswer): Promise<RequestOutcome> | RequestOutcome {
    const { mechanism } = this.#chosen!;
    const refuse = (refused: string, errorMessage: string, user?: string) =>
      this.#refuse(
        encode({ errorCode: Errors.SASL_AUTHENTICATION_FAILED, errorMessage, authBytes: NO_BYTES }),
        { refused, user },
      );
    if ('refused' in answer) {
      const text = answer.isPublic
        ? `Authentication failed with SASL mechanism ${mechanism}: ${answer.refused}`
        : `Authentication failed due to invalid credentials with SASL mechanism ${mechanism}`;
      return refuse(answer.refused, text, answer.user);
    }
    const { bytes: authBytes, identity } = answer;
    if (identity === undefined) return { frame: encode({ authBytes }), muteMs: 0 };
    const lifetimeMs = this.#lifetimeMs(identity, mechanism);
    const problem = lifetimeMs <= 0 ? 'The credentials have expired' : this.#problemOf(identity, mechanism);
    if (problem !== undefined) return refuse(problem, problem, identity.principal.slice('User:'.length));
    this.#open(identity, mechanism, lifetimeMs);
    const sessionLifetimeMs = lifetimeMs === Infinity ? 0n : BigInt(Math.ceil(lifetimeMs));
    return { frame: encode({ authBytes, sessionLifetimeMs }), muteMs: 0 };
  }

  #problemOf({ principal }: SaslIdentity, mechanism: SaslMechanism): string | undefined {
    if (Buffer.byteLength(principal) > MAX_STRING_BYTES)
      return `The principal is longer than the ${MAX_STRING_BYTES} bytes that Kafka's protocol allows`;
    const earlier = this.#session;
    return earlier !== undefined && (earlier.principal !== principal || earlier.mechanism !== mechanism)
      ? 'A client that logs in again must keep its user and its SASL mechanism'
      : undefined;
  }

  /** The time after which the client has to log in again; Infinity for never. */
  #lifetimeMs({ expiryMs = Infinity }: SaslIdentity, mechanism: SaslMechanism): number {
    const maxReauthMs = this.#options.sasl().maxReauthMs.get(mechanism) ?? 0;
    const lifetimeMs = Math.min(
      expiryMs - this.#options.clock.nowMs(),
      maxReauthMs > 0 ? maxReauthMs : Infinity,
    );
    // Some providers write the highest number for never.
    return lifetimeMs > Number.MAX_SAFE_INTEGER ? Infinity : lifetimeMs;
  }

  #open({ principal, isToken }: SaslIdentity, mechanism: SaslMechanism, lifetimeMs: number): void {
    const { client, clock, ended, limited } = this.#options;
    const sinceMs = clock.monotonicMs();
    const isRenewal = this.#session !== undefined;
    this.#session = { mechanism, principal, sinceMs, untilMs: sinceMs + lifetimeMs };
    this.#leave('open');
    client.principal = principal;
    client.isTokenAuthenticated = isToken;
    limited(true);
    ended({ mechanism, principal, refused: undefined, isRenewal });
  }

  /** Answers after a delay, which slows down guessing, and closes the connection. */
  async #refuse(
    frame: Sendable | undefined,
    { refused, user }: { readonly refused: string; readonly user?: string | undefined },
  ): Promise<RequestOutcome> {
    const { clock, ended, failureDelayMs } = this.#options;
    const mechanism = this.#chosen?.mechanism;
    this.#leave('refused');
    const principal = user === undefined ? undefined : `User:${user}`;
    ended({ mechanism, principal, refused, isRenewal: this.#session !== undefined });
    await wait(clock, failureDelayMs);
    if (frame === undefined) return { close: REFUSED };
    const closeLater = () => {
      this.#timer = clock.startTimer(REFUSED_MS, () => this.#options.close(REFUSED));
    };
    return { frame, muteMs: 0, sent: closeLater };
  }

  #leave(next: 'open' | 'refused'): void {
    this.#phase = next;
    this.#chosen = undefined;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#count(0);
  }
}

/** The key of the API in the header of a request; -1 if the frame is too short. */
function keyOf(frame: Buffer): number {
  return frame.length < 2 ? -1 : frame.readInt16BE(0);
}

/** Whether ApiVersions was answered with an error, after which the client asks again, such as in another version. */
function isApiVersionsError(outcome: RequestOutcome): boolean {
  if ('close' in outcome || outcome.frame === undefined) return false;
  // In every version the error follows the size and the correlation id.
  return bytesOf(outcome.frame).readInt16BE(8) !== Errors.NONE;
}

function bareFrame(bytes: Buffer): Sendable {
  const size = Buffer.alloc(4);
  size.writeInt32BE(bytes.length);
  return { chunks: [size, bytes], sizeBytes: size.length + bytes.length };
}
