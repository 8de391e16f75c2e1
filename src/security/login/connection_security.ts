import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { Random } from '../../model/ports.ts';
import type { ClientSecurity, SaslLogin, TlsSettings } from '../../model/security.ts';
import { bearerLogin } from './bearer_login.ts';
import type { LoginSteps } from './login_steps.ts';
import { plainLogin } from './plain_login.ts';
import { rememberSalted, type ScramLogin, scramLogin } from './scram_login.ts';
import type { TokenProvider } from './token_provider.ts';

interface ConnectionSecurityOptions {
  /** Returns the security of new connections. */
  readonly security: () => ClientSecurity;
  readonly random: Random;
  /** For OAUTHBEARER. */
  readonly tokens?: TokenProvider | undefined;
}

const NONCE_BYTES = 24;

/** Secures the connections that a node or client opens, with TLS and a login. */
export class ConnectionSecurity {
  readonly #options: ConnectionSecurityOptions;
  readonly #salted = rememberSalted();

  constructor(options: ConnectionSecurityOptions) {
    this.#options = options;
  }

  /** Undefined for connections without TLS. */
  get tls(): TlsSettings | undefined {
    return this.#options.security().tls;
  }

  /** Undefined for connections without a login. */
  get login(): SaslLogin | undefined {
    return this.#options.security().sasl;
  }

  /** A random fraction, by which the logins of many connections are spread. */
  get spread(): number {
    return this.#options.random.fraction();
  }

  async begin(login: SaslLogin): Promise<LoginSteps | Failure> {
    const { random, tokens } = this.#options;
    if (login.mechanism === 'PLAIN') return plainLogin(login);
    if (login.mechanism !== 'OAUTHBEARER') {
      const nonce = Buffer.from(random.bytes(NONCE_BYTES)).toString('base64url');
      return scramLogin(login as ScramLogin, nonce, this.#salted);
    }
    if (tokens === undefined) {
      return new Failure(
        Errors.SASL_AUTHENTICATION_FAILED,
        'There are no tokens for logins with OAUTHBEARER here',
      );
    }
    const token = await tokens.token(login.source);
    return failed(token) ? token : bearerLogin(token);
  }
}
