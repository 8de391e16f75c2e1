/**
 * `GET /api/v1/schemas` → a `Page` of the subjects in the cluster's own registry, by name. Changes go through Confluent's API on
 * `schema.registry.listeners`.
 */
export interface SubjectRow {
  readonly name: string;
  /** The type, number and id of the latest version. */
  readonly type: string;
  readonly version: number;
  readonly id: number;
  readonly compatibility: string;
  /** Whether all its versions are soft-deleted. */
  readonly isDeleted: boolean;
}

/** `GET /api/v1/schemas/:subject` */
export interface Subject extends SubjectRow {
  readonly mode: string;
  readonly versions: readonly {
    readonly version: number;
    readonly id: number;
    readonly isDeleted: boolean;
  }[];
  /** Why this node may lack the newest versions; null if it has all. */
  readonly doubt: string | null;
}

/** `GET /api/v1/schemas/:subject/versions/:version` */
export interface SubjectVersion {
  readonly version: number;
  readonly id: number;
  readonly type: string;
  readonly schema: string;
  readonly references: readonly {
    readonly name: string;
    readonly subject: string;
    readonly version: number;
  }[];
  /** Metadata and rules as JSON; null without any. */
  readonly contract: string | null;
}
