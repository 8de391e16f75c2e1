import { MAX_KEPT_SCHEMAS } from '../model/limits.ts';
import { schemaIdOf } from '../records/schema_frame.ts';
import { findVersion, wholeSchema } from '../registry/lookups.ts';
import type { Registry } from '../registry/registry.ts';
import { Codes, noSubject, RegistryError } from '../registry/registry_error.ts';
import type { RegistryState, Version } from '../registry/registry_state.ts';
import { contextOf, DEFAULT_CONTEXT } from '../registry/subject_name.ts';
import { unaliased } from '../registry/subject_settings.ts';
import { inOtherContext, type SchemaLookup } from './schema_lookup.ts';
import { SchemaProblem } from './schema_problem.ts';
import { type SchemaSource, schemaSource } from './schema_task.ts';

type ReadableRegistry = Pick<Registry, 'known' | 'read'>;

/** The schemas in the default context of the cluster's own registry, for a part of a node. */
export class OwnSchemas implements SchemaLookup {
  readonly #registry: () => ReadableRegistry;
  readonly #mayRead: (subject: string) => boolean;
  readonly #sources = new Map<Version, SchemaSource>();

  /** @param mayRead the other subjects don't seem to exist */
  constructor(registry: () => ReadableRegistry, mayRead: (subject: string) => boolean = () => true) {
    this.#registry = registry;
    this.#mayRead = mayRead;
  }

  get(schema: string): Promise<SchemaSource | SchemaProblem> {
    const find = ({ state }: { readonly state: RegistryState }) => {
      const version = this.#versionOf(state, schema);
      if (version !== undefined) return this.#sourceOf(state, version);
      throw new RegistryError(
        Codes.noSchema,
        `The cluster's schema registry has no schema ${schemaIdOf(schema)} that you may read`,
      );
    };
    return this.kept(schema) ?? orProblem(() => this.#registry().read(find));
  }

  kept(schema: string): Promise<SchemaSource | SchemaProblem> | undefined {
    const { known } = this.#registry();
    const version = known && this.#versionOf(known, schema);
    return version && orProblem(() => this.#sourceOf(known, version));
  }

  async latest(subject: string): Promise<Version | SchemaProblem> {
    const found = await orProblem(() =>
      this.#registry().read(({ state }) => {
        const target = unaliased(state, subject);
        if (!this.#mayRead(subject) || !this.#mayRead(target)) throw noSubject(subject);
        return findVersion(state, target, 'latest');
      }),
    );
    return found instanceof SchemaProblem || contextOf(found.subject) === DEFAULT_CONTEXT
      ? found
      : inOtherContext(found.subject);
  }

  #versionOf(state: RegistryState, schema: string): Version | undefined {
    const id = schemaIdOf(schema);
    const versions = schema.startsWith('ids/')
      ? state.withId(DEFAULT_CONTEXT, Number(id))
      : state.withGuid(id);
    for (const version of versions) if (this.#mayRead(version.subject)) return version;
    return undefined;
  }

  #sourceOf(state: RegistryState, version: Version): SchemaSource {
    const known = this.#sources.get(version);
    if (known !== undefined) return known;
    const { imports, text, type } = wholeSchema(state, version, this.#mayRead);
    const source = schemaSource({
      form: type.toLowerCase() as SchemaSource['form'],
      text,
      imports,
      framing: 'registry',
    });
    if (this.#sources.size >= MAX_KEPT_SCHEMAS) this.#sources.clear();
    this.#sources.set(version, source);
    return source;
  }
}

async function orProblem<Value>(work: () => Value | Promise<Value>): Promise<Value | SchemaProblem> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error;
    return new SchemaProblem(
      error.message,
      error.status === 404 || error.code === Codes.notCopied ? 'unknown' : 'unavailable',
    );
  }
}
