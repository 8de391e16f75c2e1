import type { ScramMechanism } from '../../model/security.ts';
import type { ScramCredential } from '../../security/credentials.ts';
import { SCRAM_HASHES } from '../../security/scram_credential.ts';
import { type MetadataRecord, type MetadataRecordValue, metadataRecord } from '../metadata_record.ts';

/** The credentials of one user by the number of their mechanism. Never empty. Immutable. */
type UserCredentials = ReadonlyMap<number, ScramCredential>;

/** The credentials with which users log in through SCRAM (KIP-554). */
export class ScramImage {
  readonly #users: Map<string, UserCredentials>;

  constructor(users: ReadonlyMap<string, UserCredentials> = new Map()) {
    this.#users = new Map(users);
  }

  /** By user name, without `User:`. */
  get users(): ReadonlyMap<string, UserCredentials> {
    return this.#users;
  }

  of(mechanism: ScramMechanism, user: string): ScramCredential | undefined {
    return this.#users.get(user)?.get(SCRAM_HASHES[mechanism].number);
  }

  clone(): ScramImage {
    return new ScramImage(this.#users);
  }

  set(record: MetadataRecordValue<'UserScramCredentialRecord'>): void {
    const { name, mechanism, salt, storedKey, serverKey, iterations } = record;
    // The bytes of the record are views of a whole batch.
    const credential = {
      salt: Buffer.from(salt),
      storedKey: Buffer.from(storedKey),
      serverKey: Buffer.from(serverKey),
      iterations,
    };
    this.#users.set(name, new Map(this.#users.get(name)).set(mechanism, credential));
  }

  remove({ name, mechanism }: MetadataRecordValue<'RemoveUserScramCredentialRecord'>): void {
    const credentials = new Map(this.#users.get(name));
    credentials.delete(mechanism);
    if (credentials.size > 0) this.#users.set(name, credentials);
    else this.#users.delete(name);
  }

  *records(): Iterable<MetadataRecord> {
    for (const [name, credentials] of this.#users) {
      for (const [mechanism, credential] of credentials) yield scramRecord(name, mechanism, credential);
    }
  }
}

/** The record that sets a credential of a user. */
export function scramRecord(name: string, mechanism: number, credential: ScramCredential): MetadataRecord {
  return metadataRecord('UserScramCredentialRecord', 0, { name, mechanism, ...credential });
}
