import { type Acl, ANY, MATCH, type StoredAcl } from '../../security/acl/acl.ts';
import { type AclFilter, matchesFilter } from '../../security/acl/acl_filter.ts';
import { AclIndex } from '../../security/acl/acl_index.ts';
import { type MetadataRecord, type MetadataRecordValue, metadataRecord } from '../metadata_record.ts';

/** The ACLs of the cluster. */
export class AclsImage {
  readonly #acls: Map<string, StoredAcl>;
  /** Has all ACLs. Made for the first question, since most copies of an image are never asked. */
  #index: AclIndex | undefined;

  constructor(acls: ReadonlyMap<string, StoredAcl> = new Map()) {
    this.#acls = new Map(acls);
  }

  get size(): number {
    return this.#acls.size;
  }

  get index(): AclIndex {
    this.#index ??= new AclIndex(this.#acls.values());
    return this.#index;
  }

  /** Whether an ACL with these fields exists, whatever its id. */
  has({ host, operation, permissionType, ...resource }: Acl): boolean {
    return this.index
      .beside(resource)
      .some(acl => acl.host === host && acl.operation === operation && acl.permissionType === permissionType);
  }

  matching(filter: AclFilter): StoredAcl[] {
    const candidates = this.#beside(filter) ?? [...this.#acls.values()];
    return candidates.filter(acl => matchesFilter(acl, filter));
  }

  /** The number of ACLs that {@link matching} looks at. */
  comparedWith(filter: AclFilter): number {
    return this.#beside(filter)?.length ?? this.#acls.size;
  }

  /** The ACLs that a filter for one pattern and one principal may match; undefined for other filters. */
  #beside({
    resourceType,
    resourceName,
    patternType,
    principal,
  }: AclFilter): readonly StoredAcl[] | undefined {
    const isExact = resourceType !== ANY && patternType !== ANY && patternType !== MATCH;
    if (!isExact || resourceName === null || principal === null) return undefined;
    return this.index.beside({ resourceType, resourceName, patternType, principal });
  }

  clone(): AclsImage {
    return new AclsImage(this.#acls);
  }

  add(acl: MetadataRecordValue<'AccessControlEntryRecord'>): void {
    this.remove(acl);
    this.#acls.set(acl.id, acl);
    this.#index?.add(acl);
  }

  remove({ id }: MetadataRecordValue<'RemoveAccessControlEntryRecord'>): void {
    const acl = this.#acls.get(id);
    if (acl === undefined) return;
    this.#acls.delete(id);
    this.#index?.remove(acl);
  }

  *records(): Iterable<MetadataRecord> {
    for (const acl of this.#acls.values()) yield metadataRecord('AccessControlEntryRecord', 0, acl);
  }
}
