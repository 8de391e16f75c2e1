import { type Failure, failed } from '../../model/failure.ts';
import type { Clock, Logger, Web } from '../../model/ports.ts';
import type { OauthValidation } from '../../settings/listener_security.ts';
import { shorten } from '../../settings/values.ts';
import { KeySource } from './key_source.ts';
import { type TokenIdentity, type TokenValidator, UNSIGNED_TOKEN } from './token_validator.ts';
import {
  type Claims,
  parseWebToken,
  refuseToken,
  TOKEN_ALGORITHMS,
  timeMs,
  type WebToken,
} from './web_token.ts';

/** Entries of a list in a token that messages show. */
const MAX_SHOWN_VALUES = 5;

interface WebTokenValidatorOptions {
  readonly settings: OauthValidation;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Undefined on hosts that can't reach identity providers, which refuse all signed tokens. */
  readonly web: Web | undefined;
}

/**
 * Validates JSON Web Tokens: first the signature, then the claims. Tokens without a signature are accepted only if the
 * settings allow them and name no keys.
 */
export class WebTokenValidator implements TokenValidator {
  readonly #options: WebTokenValidatorOptions;
  readonly #keys: KeySource | undefined;

  constructor(options: WebTokenValidatorOptions) {
    this.#options = options;
    const { clock, logger, settings, web } = options;
    const { jwksUrl: url } = settings;
    if (url !== undefined && web !== undefined) {
      this.#keys = new KeySource({ url, settings, clock, logger, web });
    }
  }

  stop(): void {
    this.#keys?.stop();
  }

  async validate(text: string): Promise<TokenIdentity | Failure> {
    const token = parseWebToken(text);
    if (failed(token)) return token;
    const refused =
      this.#keys === undefined ? this.#checkUnsecured(token) : await this.#verify(token, this.#keys);
    return refused ?? identityIn(token.claims, this.#options.settings, this.#options.clock.nowMs());
  }

  async #verify(token: WebToken, source: KeySource): Promise<Failure | undefined> {
    const { alg, crit, kid } = token.header;
    if (alg === 'none') return UNSIGNED_TOKEN;
    if (!TOKEN_ALGORITHMS.some(each => each === alg)) {
      return refuseToken(`its algorithm is ${shown(alg)}, but must be one of ${TOKEN_ALGORITHMS.join(', ')}`);
    }
    // The header lists parameters that a reader has to understand.
    if (crit !== undefined) return refuseToken(`its header has critical parameters: ${shown(crit)}`);
    const verdict = await source.verify(token.text);
    if (verdict === 'unknown key') {
      const named = kid === undefined ? '' : ` with the id ${shown(kid)}`;
      return refuseToken(`the identity provider has no key${named} for ${String(alg)}`);
    }
    return verdict === 'valid' ? undefined : refuseToken('its signature is wrong');
  }

  #checkUnsecured({ header, text }: WebToken): Failure | undefined {
    const { allowsUnsecured, jwksUrl } = this.#options.settings;
    if (!allowsUnsecured || jwksUrl !== undefined) {
      return refuseToken('there are no keys to verify it: set sasl.oauthbearer.jwks.endpoint.url');
    }
    if (header['alg'] === 'none' && text.endsWith('.')) return undefined;
    return refuseToken('it is signed, but this listener has no keys and accepts only unsecured tokens');
  }
}

/** Checks the claims of a token whose signature is right. */
function identityIn(claims: Claims, settings: OauthValidation, nowMs: number): TokenIdentity | Failure {
  const { clockSkewSeconds, expectedAudience, expectedIssuer, subClaim } = settings;
  const skewMs = clockSkewSeconds * 1000;
  const expiryMs = timeMs(claims, 'exp');
  const notBeforeMs = claims['nbf'] === undefined ? -Infinity : timeMs(claims, 'nbf');
  if (expiryMs === undefined) return refuseToken('the claim exp is not the time of its expiry');
  if (expiryMs + skewMs <= nowMs) return refuseToken(`it expired at ${shownTime(expiryMs)}`);
  if (timeMs(claims, 'iat') === undefined) return refuseToken('the claim iat is not the time of its issue');
  if (notBeforeMs === undefined) return refuseToken('the claim nbf is not a time');
  if (notBeforeMs - skewMs > nowMs) return refuseToken(`it is not valid before ${shownTime(notBeforeMs)}`);
  const { aud, iss } = claims;
  if (expectedIssuer !== undefined && iss !== expectedIssuer) {
    return refuseToken(`its issuer is ${shown(iss)} instead of ${expectedIssuer}`);
  }
  const audience: readonly unknown[] = Array.isArray(aud) ? aud : [aud];
  if (expectedAudience.length > 0 && !expectedAudience.some(each => audience.includes(each))) {
    return refuseToken(`its audience is ${shown(aud)} instead of ${expectedAudience.join(' or ')}`);
  }
  const user = claims[subClaim];
  if (typeof user !== 'string' || user.trim() === '')
    return refuseToken(`the claim ${subClaim} is not a name`);
  return { user, expiryMs };
}

/** A value of a token for messages. Clients chose it, so it may be nested too deeply for JSON. */
function shown(value: unknown): string {
  if (Array.isArray(value)) return `[${value.slice(0, MAX_SHOWN_VALUES).map(shownPart).join(', ')}]`;
  return shownPart(value);
}

function shownPart(value: unknown): string {
  return typeof value === 'string'
    ? JSON.stringify(shorten(value))
    : value === undefined
      ? 'missing'
      : 'not a text';
}

function shownTime(ms: number): string {
  const date = new Date(ms);
  return Number.isNaN(date.getTime()) ? 'an invalid time' : date.toISOString();
}
