import type { MetadataPublisher } from '../../metadata/metadata_publisher.ts';
import type { Clock } from '../../model/ports.ts';
import type { ScramMechanism } from '../../model/security.ts';
import type { CredentialStore, ScramCredential, TokenCredential } from '../../security/credentials.ts';
import type { TokenPasswords } from '../../security/token_passwords.ts';
import { hasExpired } from './delegation_tokens.ts';

interface MetadataCredentialsOptions {
  readonly clock: Clock;
  readonly metadata: Pick<MetadataPublisher, 'image'>;
  /** Undefined if delegation tokens are off. */
  readonly tokenPasswords: TokenPasswords | undefined;
}

/** The credentials in the committed metadata. */
export class MetadataCredentials implements CredentialStore {
  readonly #options: MetadataCredentialsOptions;

  constructor(options: MetadataCredentialsOptions) {
    this.#options = options;
  }

  scram(mechanism: ScramMechanism, user: string): ScramCredential | undefined {
    return this.#options.metadata.image.scramCredentials.of(mechanism, user);
  }

  token(mechanism: ScramMechanism, tokenId: string): TokenCredential | undefined {
    const { clock, metadata, tokenPasswords } = this.#options;
    const token = metadata.image.delegationTokens.tokens.get(tokenId);
    if (tokenPasswords === undefined || token === undefined || hasExpired(token, clock.nowMs())) {
      return undefined;
    }
    return { token, credential: tokenPasswords.credentialOf(mechanism, tokenId) };
  }
}
