import type { RuleSet } from '../registry/schema_content.ts';
import { SchemaProblem } from './schema_problem.ts';
import type { SchemaSource } from './schema_task.ts';

/** The schemas of a registry, for those who decode and encode records. */
export interface SchemaLookup {
  /** @param schema the path in a frame */
  get(schema: string): Promise<SchemaSource | SchemaProblem>;
  /** Like {@link get}, but never waits for another node. */
  kept(schema: string): Promise<SchemaSource | SchemaProblem> | undefined;
  /** The latest version of a subject, whose id {@link get} knows. */
  latest(
    subject: string,
  ): Promise<{ readonly id: number; readonly ruleSet?: RuleSet | undefined } | SchemaProblem>;
}

/** Each context has ids of its own, so that of another one would mean a wrong schema. */
export const inOtherContext = (subject: string): SchemaProblem =>
  new SchemaProblem(
    `The subject is ${subject}, in another context: end schema.registry.url with /contexts/NAME to use it`,
    'invalid',
  );
