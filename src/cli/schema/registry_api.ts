import { NodeClock } from '../../io/node_clock.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { Json, Reference } from '../../registry/schema_content.ts';
import { isJson } from '../../schema/json_text.ts';
import { SchemaProblem } from '../../schema/schema_problem.ts';
import {
  configuredRegistry,
  type RegistrySettings,
  type SchemaRegistry,
} from '../../schema/schema_registry.ts';
import { apiUrls } from '../../settings/parsers.ts';
import type { CommandContext } from '../command_context.ts';
import { Misuse } from '../exit_codes.ts';
import { NoteLogger } from '../terminal_context.ts';

export interface RegistryOptions {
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

  constructor(context: CommandContext, settings: RegistrySettings) {
    const logger = new NoteLogger(text => context.note(`odradek: ${text}`));
    this.schemas = configuredRegistry(settings, { clock: new NodeClock(), logger })!;
  }

  static async open(context: CommandContext, { registry }: RegistryOptions): Promise<RegistryApi | Failure> {
    const settings = await context.settings();
    if (failed(settings)) return settings;
    const urls =
      registry === undefined
        ? (settings.registry.schemaRegistryUrl ?? [DEFAULT_URL])
        : apiUrls.parse(registry);
    if (!urls?.length) return new Misuse(`The address of the registry must be ${apiUrls.allowed}`);
    return new RegistryApi(context, { ...settings.registry, schemaRegistryUrl: urls });
  }

  async ask<Answer>(
    method: 'GET' | 'POST' | 'PUT' | 'DELETE',
    path: string,
    body?: object,
  ): Promise<Answer | Failure> {
    const answer = await this.schemas.send(path, {
      ...LIMITS,
      method,
      ...(body && { body: JSON.stringify(body) }),
    });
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
