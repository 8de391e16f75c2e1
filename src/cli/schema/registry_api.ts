import { NodeClock } from '../../io/node_clock.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { Waits } from '../../model/tasks/waits.ts';
import type { Json, Reference } from '../../registry/schema_content.ts';
import { isJson } from '../../schema/json_text.ts';
import { SchemaProblem } from '../../schema/schema_problem.ts';
import { SchemaRegistry, type SchemaRegistryOptions } from '../../schema/schema_registry.ts';
import { apiUrls } from '../../settings/parsers.ts';
import { trustOnly } from '../../settings/tls_settings.ts';
import type { CommandContext } from '../command_context.ts';
import type { ClientSettings } from '../connection/client_settings.ts';
import { findService } from '../connection/find_service.ts';
import { type ClusterOptions, isUrlMeant, meansDefaults } from '../connection/service_choice.ts';
import { Misuse } from '../exit_codes.ts';
import { NoteLogger } from '../terminal_context.ts';

export interface RegistryOptions extends ClusterOptions {
  readonly registry?: string;
}

/** A version as the API shows it. */
export interface ApiVersion {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  readonly schemaType?: string;
  readonly schema: string;
  readonly references?: readonly Reference[] | null;
  readonly metadata?: Json;
  readonly ruleSet?: Json;
}

export type ListedVersion = ApiVersion & { readonly isDeleted: boolean };

const DEFAULT_URL = 'http://127.0.0.1:8081';
const LIMITS = { timeoutMs: 30_000, maxBytes: 64 * 1024 * 1024 };

/** A registry's refusal. */
export class ApiFailure extends Failure {
  readonly status: number;

  constructor(status: number, message: string) {
    super(Errors.UNKNOWN_SERVER_ERROR, message);
    this.status = status;
  }
}

export const isMissing = (answer: unknown): boolean => answer instanceof ApiFailure && answer.status === 404;
export const pathOf = (subject: string, root = 'subjects'): string =>
  `/${root}/${encodeURIComponent(subject)}`;

export class RegistryApi {
  readonly schemas: SchemaRegistry;
  readonly #urls: readonly string[];
  readonly #waits: Waits;

  constructor(context: CommandContext, access: Omit<SchemaRegistryOptions, 'clock' | 'logger'>) {
    const logger = new NoteLogger(text => context.note(`odradek: ${text}`));
    this.schemas = new SchemaRegistry({ ...access, clock: new NodeClock(), logger });
    this.#urls = access.urls;
    this.#waits = context.waits;
  }

  /** Opens the registry of `--registry`, of `schema.registry.url`, or else of the cluster that the client settings name. */
  static async open(context: CommandContext, options: RegistryOptions): Promise<RegistryApi | Failure> {
    const settings = await context.settings();
    return failed(settings) ? settings : await RegistryApi.#open(context, settings, options);
  }

  /** Records go to the brokers, so the console's address names no cluster for them. `schema.registry.url` counts also beside `-B`. */
  static async forRecords(context: CommandContext, registry?: string): Promise<RegistryApi | Failure> {
    const settings = await context.settings();
    if (failed(settings)) return settings;
    return await RegistryApi.#open(
      context,
      { ...settings, http: {} },
      registry === undefined ? {} : { registry },
    );
  }

  static async #open(
    context: CommandContext,
    settings: ClientSettings,
    options: RegistryOptions,
  ): Promise<RegistryApi | Failure> {
    const { registry } = settings;
    const own = {
      userInfo: registry.schemaRegistryBasicAuthUserInfo || undefined,
      tls: trustOnly(
        registry.schemaRegistrySslTruststoreLocation,
        registry.schemaRegistrySslTruststorePassword,
      ),
    };
    const configured = isUrlMeant('schema.registry.url', options) ? registry.schemaRegistryUrl : undefined;
    if (options.registry === undefined && configured === undefined && !meansDefaults(settings)) {
      const found = await findService(context, settings, 'registry', own);
      return failed(found) ? found : new RegistryApi(context, found);
    }
    const urls =
      options.registry === undefined ? (configured ?? [DEFAULT_URL]) : apiUrls.parse(options.registry);
    if (!urls?.length) return new Misuse(`The address of the registry must be ${apiUrls.allowed}`);
    // Nothing shows that these addresses belong to the brokers, so they do not get the brokers' password.
    return new RegistryApi(context, { ...own, urls });
  }

  async ask<Answer>(
    method: 'GET' | 'POST' | 'PUT' | 'DELETE',
    path: string,
    body?: object,
  ): Promise<Answer | Failure> {
    const sent = this.schemas.send(path, {
      ...LIMITS,
      method,
      ...(body && { body: JSON.stringify(body) }),
    });
    const answer = await this.#waits.during(
      () => `the schema registry at ${this.#urls.join(', ')} to answer`,
      sent,
    );
    if (answer instanceof SchemaProblem) return new ApiFailure(503, answer.message);
    const { status, text, url } = answer;
    const json = isJson(text) || /^\d+$/.test(text) ? JSON.parse(text) : undefined;
    if (status === 200 && json !== undefined) return json as Answer;
    const login = status === 401 ? '. Set basic.auth.user.info=name:password with -X or in the profile' : '';
    const message =
      json?.message ?? `${url} answers ${method} ${path} with the status ${status}. Is it a schema registry?`;
    return new ApiFailure(status, `${message}${login}`);
  }

  /** The versions of a subject, in order. */
  async versionsOf(subject: string, withDeleted: boolean): Promise<ListedVersion[] | Failure> {
    const path = `${pathOf(subject)}/versions`;
    const live = await this.ask<number[]>('GET', path);
    if (failed(live) && !(withDeleted && isMissing(live))) return live;
    const all = withDeleted ? await this.ask<number[]>('GET', `${path}?deleted=true`) : live;
    if (failed(all)) return all;
    const versions = [];
    for (const number of all.toSorted((one, other) => one - other)) {
      const version = await this.ask<ApiVersion>('GET', `${path}/${number}?deleted=true`);
      if (failed(version)) return version;
      versions.push({ ...version, subject, isDeleted: failed(live) || !live.includes(number) });
    }
    return versions;
  }
}
