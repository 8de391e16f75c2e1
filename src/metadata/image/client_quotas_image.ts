import { type MetadataRecord, type MetadataRecordValue, metadataRecord } from '../metadata_record.ts';

/** The types of entities that have quotas. */
export const QUOTA_ENTITY_TYPES = ['user', 'client-id', 'ip'] as const;

/** The entity that a quota applies to: names by entity type. The name null stands for the default of the type. */
export type QuotaEntity = ReadonlyMap<string, string | null>;

interface QuotaEntry {
  readonly entity: QuotaEntity;
  /** Never empty. Immutable. */
  readonly values: ReadonlyMap<string, number>;
}

/** The quotas of clients (KIP-546). */
export class ClientQuotasImage {
  /** By {@link keyOfEntity}. */
  readonly #entries: Map<string, QuotaEntry>;
  #revision: number;

  constructor(entries: ReadonlyMap<string, QuotaEntry> = new Map(), revision = 0) {
    this.#entries = new Map(entries);
    this.#revision = revision;
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Rises with every change, also from an image to its clones. Callers can cache what they derive from the quotas. */
  get revision(): number {
    return this.#revision;
  }

  /** The quotas of exactly this entity, without defaults. */
  of(entity: QuotaEntity): QuotaEntry | undefined {
    return this.#entries.get(keyOfEntity(entity));
  }

  entries(): Iterable<QuotaEntry> {
    return this.#entries.values();
  }

  clone(): ClientQuotasImage {
    return new ClientQuotasImage(this.#entries, this.#revision);
  }

  change({ entity: parts, key, value, remove }: MetadataRecordValue<'ClientQuotaRecord'>): void {
    const entity = new Map(parts.map(({ entityType, entityName }) => [entityType, entityName]));
    const id = keyOfEntity(entity);
    const values = new Map(this.#entries.get(id)?.values);
    if (remove) values.delete(key);
    else values.set(key, value);
    if (values.size > 0) this.#entries.set(id, { entity, values });
    else this.#entries.delete(id);
    this.#revision++;
  }

  *records(): Iterable<MetadataRecord> {
    for (const { entity, values } of this.#entries.values()) {
      for (const [key, value] of values) yield quotaRecord(entity, key, value);
    }
  }
}

/** The record that sets a quota, or removes it when `value` is undefined. */
export function quotaRecord(entity: QuotaEntity, key: string, value: number | undefined): MetadataRecord {
  return metadataRecord('ClientQuotaRecord', 0, {
    entity: Array.from(entity, ([entityType, entityName]) => ({ entityType, entityName })),
    key,
    value: value ?? 0,
    remove: value === undefined,
  });
}

/** The key of an entity, whatever the order of its parts. */
export function keyOfEntity(entity: QuotaEntity): string {
  return JSON.stringify([...entity].sort(([left], [right]) => (left < right ? -1 : 1)));
}

/** Sorts the parts of an entity as Kafka's responses have them, `client-id` first. Some clients read them by position. */
export function inResponseOrder<Part extends { readonly entityType: string }>(
  parts: readonly Part[],
): Part[] {
  return [...parts].sort((left, right) => (left.entityType < right.entityType ? -1 : 1));
}
