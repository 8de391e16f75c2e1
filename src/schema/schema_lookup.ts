import type { SchemaProblem } from './schema_problem.ts';
import type { SchemaSource } from './schema_task.ts';

/** The schemas of a registry, for those who decode and encode records. */
export interface SchemaLookup {
  /** @param schema the path in a frame */
  get(schema: string): Promise<SchemaSource | SchemaProblem>;
  /** Like {@link get}, but never waits for another node. */
  kept(schema: string): Promise<SchemaSource | SchemaProblem> | undefined;
  /** The id of a subject's latest version. */
  latestId(subject: string): Promise<number | SchemaProblem>;
}
