import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import { type SchemaRules, type Unverified, validatedParts } from '../records/check_schemas.ts';
import { schemaIdOf } from '../records/schema_frame.ts';
import type { SchemaGate } from '../replica/produce_queue.ts';
import type { TopicSettings } from '../settings/topic_settings.ts';
import type { Registry, View } from './registry.ts';
import { RegistryError } from './registry_error.ts';
import type { RegistryState, Version } from './registry_state.ts';
import { DEFAULT_CONTEXT, qualified } from './subject_name.ts';
import { unaliased } from './subject_settings.ts';

type Part = Unverified['part'];

interface Verified {
  readonly config: TopicSettings;
  readonly state: RegistryState | undefined;
  readonly removalCount: number | undefined;
  readonly rules: { readonly [Key in Part]?: Set<string> };
}

/** Tells which schemas the records of a topic may have. It remembers those that it has found, until a version is deleted. */
export class TopicSchemas {
  readonly #registry: Registry;
  /** Only of topics that are validated. */
  readonly #verified = new Map<string, Verified>();

  constructor(registry: Registry) {
    this.#registry = registry;
  }

  /** Undefined for a topic without validation. */
  gateOf(topic: string, config: TopicSettings): SchemaGate | undefined {
    if (!config.confluentKeySchemaValidation && !config.confluentValueSchemaValidation) return undefined;
    return {
      rules: () => this.#verifiedOf(topic, config).rules,
      verify: schemas => this.#verify(topic, config, schemas),
    };
  }

  forget(topics: readonly string[]): void {
    for (const topic of topics) this.#verified.delete(topic);
  }

  #verifiedOf(topic: string, config: TopicSettings): Verified {
    const state = this.#registry.known;
    const known = this.#verified.get(topic);
    if (known?.config === config && known.state === state && known.removalCount === state?.removalCount)
      return known;
    const rules = Object.fromEntries(validatedParts(config).map(part => [part, new Set<string>()]));
    const fresh = { config, state, removalCount: state?.removalCount, rules };
    this.#verified.set(topic, fresh);
    return fresh;
  }

  /** A refusal is final for the client, so it needs a state that has all registrations. */
  async #verify(
    topic: string,
    config: TopicSettings,
    schemas: readonly Unverified[],
  ): Promise<SchemaRules | Failure> {
    try {
      const view = await this.#registry.view();
      const { rules } = this.#verifiedOf(topic, config);
      const refusals = new Map<string, string>();
      for (const { part, schema } of schemas) {
        const refusal = await whyRefused(view, { part, schema, topic, config });
        if (refusal === undefined) rules[part]!.add(schema);
        else refusals.set(`${part} ${schema}`, refusal);
      }
      const doubt = refusals.size === 0 ? undefined : (view.doubt ?? this.#registry.importNotice);
      return doubt === undefined ? { ...rules, refusals } : unverified(doubt);
    } catch (error) {
      if (error instanceof RegistryError) return unverified(error.message);
      throw error;
    }
  }
}

const unverified = (why: string) =>
  new Failure(
    Errors.NOT_ENOUGH_REPLICAS,
    `The schemas of the records can't be validated now, so nothing was written. ${why}`,
  );

async function whyRefused(
  { forms, state }: View,
  { config, part, schema, topic }: Unverified & { readonly topic: string; readonly config: TopicSettings },
): Promise<string | undefined> {
  const id = schemaIdOf(schema);
  const strategy =
    part === 'key' ? config.confluentKeySubjectNameStrategy : config.confluentValueSubjectNameStrategy;
  const context = config.confluentSchemaValidationContextName.replace(/^default$|^\.?/, DEFAULT_CONTEXT);
  const found: ReadonlySet<Version> = schema.startsWith('ids/')
    ? state.withId(context, Number(id))
    : state.withGuid(id);
  const [first] = found;
  if (first === undefined) return `The ${part} has the schema id ${id}, which is not registered`;
  const prefix = strategy.endsWith('.TopicRecordNameStrategy') ? `${topic}-` : '';
  const names = strategy.endsWith('.TopicNameStrategy')
    ? [`${topic}-${part}`]
    : (await forms.outlineOf(state, first)).recordNames.map(name => prefix + name);
  const subjects = names.map(name => unaliased(state, qualified(name, context)));
  if (subjects.some(subject => state.versionsOf(subject).some(version => found.has(version))))
    return undefined;
  return `The ${part} has the schema id ${id}, which is not registered under the subject ${subjects[0] ?? 'of its record, because that has no name'}`;
}
