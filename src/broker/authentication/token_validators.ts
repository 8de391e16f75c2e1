import type { Clock, Logger, Web } from '../../model/ports.ts';
import type { TokenValidator } from '../../security/oauth/token_validator.ts';
import { WebTokenValidator } from '../../security/oauth/web_token_validator.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';

interface TokenValidatorsOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly settings: () => Pick<BrokerSettings, 'listeners'>;
  readonly web: Web | undefined;
}

/** The validators of the listeners at which clients log in with OAUTHBEARER. */
export class TokenValidators {
  readonly #options: TokenValidatorsOptions;
  /** By the name of the listener. */
  readonly #validators = new Map<string, TokenValidator>();

  /** Begins to read the keys that verify tokens. */
  constructor(options: TokenValidatorsOptions) {
    this.#options = options;
    for (const { name } of options.settings().listeners) this.of(name);
  }

  /** Undefined for listeners without OAUTHBEARER. Listeners may be added while the node runs. */
  of(listenerName: string): TokenValidator | undefined {
    const known = this.#validators.get(listenerName);
    if (known !== undefined) return known;
    const { clock, logger, settings, web } = this.#options;
    const oauth = settings().listeners.find(({ name }) => name === listenerName)?.sasl?.oauth;
    if (oauth === undefined) return undefined;
    if (oauth.allowsUnsecured) {
      const text = 'A listener accepts tokens without a signature: everyone can log in there as any user';
      logger.warn(text, { listener: listenerName });
    }
    const validator = new WebTokenValidator({ settings: oauth, clock, logger, web });
    this.#validators.set(listenerName, validator);
    return validator;
  }

  stop(): void {
    for (const validator of this.#validators.values()) validator.stop();
  }
}
