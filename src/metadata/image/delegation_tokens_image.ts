import type { DelegationToken } from '../../security/credentials.ts';
import { type MetadataRecord, type MetadataRecordValue, metadataRecord } from '../metadata_record.ts';

/** The delegation tokens (KIP-48), also those that have expired but were not removed yet. */
export class DelegationTokensImage {
  readonly #tokens: Map<string, DelegationToken>;

  constructor(tokens: ReadonlyMap<string, DelegationToken> = new Map()) {
    this.#tokens = new Map(tokens);
  }

  /** By id. */
  get tokens(): ReadonlyMap<string, DelegationToken> {
    return this.#tokens;
  }

  clone(): DelegationTokensImage {
    return new DelegationTokensImage(this.#tokens);
  }

  set(record: MetadataRecordValue<'DelegationTokenRecord'>): void {
    const { tokenId, owner, requester, renewers } = record;
    this.#tokens.set(tokenId, {
      tokenId,
      owner,
      requester,
      renewers,
      issuedMs: Number(record.issueTimestamp),
      maxMs: Number(record.maxTimestamp),
      expiryMs: Number(record.expirationTimestamp),
    });
  }

  remove({ tokenId }: MetadataRecordValue<'RemoveDelegationTokenRecord'>): void {
    this.#tokens.delete(tokenId);
  }

  *records(): Iterable<MetadataRecord> {
    for (const token of this.#tokens.values()) yield tokenRecord(token);
  }
}

/** The record that creates or renews a token. */
export function tokenRecord(token: DelegationToken): MetadataRecord {
  const { tokenId, owner, requester, renewers, issuedMs, maxMs, expiryMs } = token;
  return metadataRecord('DelegationTokenRecord', 0, {
    tokenId,
    owner,
    requester,
    renewers: [...renewers],
    issueTimestamp: BigInt(issuedMs),
    maxTimestamp: BigInt(maxMs),
    expirationTimestamp: BigInt(expiryMs),
  });
}
