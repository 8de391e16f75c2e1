import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { MAX_IDENTITY_DOCUMENT_BYTES } from '../../model/limits.ts';
import type { Clock, Web } from '../../model/ports.ts';
import type { TokenSource } from '../../model/security.ts';
import { addressProblem, identityProviderTls, shownAddress } from '../../settings/identity_address.ts';
import { mskRegionOfEndpoint } from '../../settings/msk_login.ts';
import type { BearerToken, TokenProvider } from '../login/token_provider.ts';
import { unsecuredToken } from './unsecured_token.ts';
import { parseWebToken, timeMs } from './web_token.ts';

interface LoginTokensOptions {
  readonly clock: Clock;
  readonly web: Pick<Web, 'presign' | 'request'>;
}

const TIMEOUT_MS = 10_000;
/** The part of a token's lifetime after which a new one is fetched. Kafka's `sasl.login.refresh.window.factor`. */
const REFRESH_FACTOR = 0.8;
const MAX_SHOWN_CHARACTERS = 200;
const MSK = { service: 'kafka-cluster', query: 'Action=kafka-cluster%3AConnect', lifetimeMs: 900_000 };

interface Held {
  readonly token: BearerToken;
  /** Wall-clock times: when to look for a new token, and when this one expires. */
  readonly refreshMs: number;
  readonly expiryMs: number;
}

interface Fetched {
  readonly value: string;
  /** For tokens whose expiry can't be read from their text. */
  readonly lifetimeMs?: number | undefined;
}

/** Gets the tokens for logins from identity providers and files, and keeps them while they are fresh. */
export class LoginTokens implements TokenProvider {
  readonly #options: LoginTokensOptions;
  readonly #held = new WeakMap<TokenSource, Held>();
  /** The requests that are under way. */
  readonly #pending = new WeakMap<TokenSource, Promise<BearerToken | Failure>>();

  constructor(options: LoginTokensOptions) {
    this.#options = options;
  }

  token(source: TokenSource): Promise<BearerToken | Failure> {
    const held = this.#held.get(source);
    if (held !== undefined && this.#options.clock.nowMs() < held.refreshMs)
      return Promise.resolve(held.token);
    let pending = this.#pending.get(source);
    if (pending === undefined) {
      pending = this.#renew(source, held).finally(() => this.#pending.delete(source));
      this.#pending.set(source, pending);
    }
    return pending;
  }

  async #renew(source: TokenSource, held: Held | undefined): Promise<BearerToken | Failure> {
    const { clock } = this.#options;
    const fetched = await this.#fetch(source);
    const nowMs = clock.nowMs();
    // The old token may still be valid while the provider is down.
    if (failed(fetched)) return held !== undefined && nowMs < held.expiryMs ? held.token : fetched;
    const { lifetimeMs = 0, value } = fetched;
    const parsed = parseWebToken(value);
    const expiryMs = (failed(parsed) ? undefined : timeMs(parsed.claims, 'exp')) ?? nowMs + lifetimeMs;
    const token = { value, extensions: extensionsIn(source) };
    this.#held.set(source, { token, expiryMs, refreshMs: nowMs + REFRESH_FACTOR * (expiryMs - nowMs) });
    return token;
  }

  async #fetch(source: TokenSource): Promise<Fetched | Failure> {
    const { clock, web } = this.#options;
    const { clientId, clientSecret, endpointUrl: url, scope } = source;
    if (url === undefined) return { value: unsecuredToken(source.options, clock.nowMs()) };
    const refuse = (why: string) => {
      const text = `Cannot get a token from ${shownAddress(url)}: ${why}`;
      return new Failure(Errors.SASL_AUTHENTICATION_FAILED, text);
    };
    const refused = addressProblem(url, source.allowedUrls);
    if (refused !== undefined) return refuse(refused);
    const limits = { timeoutMs: TIMEOUT_MS, maxBytes: MAX_IDENTITY_DOCUMENT_BYTES };
    try {
      if (url.startsWith('file:')) {
        const value = (await web.request({ url, ...limits })).text.trim();
        return value === '' ? refuse('the file is empty') : { value };
      }
      const region = mskRegionOfEndpoint(url);
      if (region !== undefined && web.presign !== undefined) {
        const { lifetimeMs, query, service } = MSK;
        const signed = await web.presign({
          url: `${new URL(url).href}?${query}`,
          service,
          region,
          lifetimeMs,
        });
        return { ...signed, value: Buffer.from(`${signed.url}&User-Agent=odradek`).toString('base64url') };
      }
      if (clientId === undefined || clientSecret === undefined) {
        return refuse(
          'set sasl.oauthbearer.client.credentials.client.id and sasl.oauthbearer.client.credentials.client.secret',
        );
      }
      const credentials = Buffer.from(`${clientId}:${clientSecret}`).toString('base64');
      const { status, text } = await web.request({
        url,
        tls: identityProviderTls(source.options),
        headers: {
          authorization: `Basic ${credentials}`,
          'content-type': 'application/x-www-form-urlencoded',
        },
        body: `grant_type=client_credentials${scope === undefined ? '' : `&scope=${encodeURIComponent(scope)}`}`,
        ...limits,
      });
      return tokenIn(text) ?? refuse(`it answered with the status ${status}${reasonIn(text)}`);
    } catch (error) {
      const { message } = error as Error;
      return refuse(
        mskRegionOfEndpoint(url) === undefined
          ? message
          : `${message}. The process that logs in needs AWS credentials: for a mirror, each broker`,
      );
    }
  }
}

/** The fields of a provider's answer (RFC 6749). */
function fieldsOf(text: string): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(text)) as Readonly<Record<string, unknown>>;
  } catch {
    return {};
  }
}

function tokenIn(text: string): Fetched | undefined {
  const { access_token: value, expires_in: seconds } = fieldsOf(text);
  if (typeof value !== 'string' || value === '') return undefined;
  return { value, lifetimeMs: typeof seconds === 'number' ? seconds * 1000 : undefined };
}

function reasonIn(text: string): string {
  const { error, error_description: description } = fieldsOf(text);
  const shown = [error, description].filter(part => typeof part === 'string').join(': ');
  return shown === '' ? '' : `: ${shown.slice(0, MAX_SHOWN_CHARACTERS)}`;
}

const EXTENSION = /^(unsecuredLoginExtension|extension)_(.+)$/;

/** The options that are sent beside the token (KIP-342). */
function extensionsIn({ endpointUrl, options }: TokenSource): ReadonlyMap<string, string> {
  const prefix = endpointUrl === undefined ? 'unsecuredLoginExtension' : 'extension';
  return new Map(
    Array.from(options, ([option, value]) => [EXTENSION.exec(option), value] as const)
      .filter(([match]) => match?.[1] === prefix)
      .map(([match, value]) => [match![2]!, value]),
  );
}
