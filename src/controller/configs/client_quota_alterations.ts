import type {
  AlterClientQuotasRequest,
  AlterClientQuotasResponse,
} from '../../messages/49_alter_client_quotas.ts';
import {
  inResponseOrder,
  keyOfEntity,
  QUOTA_ENTITY_TYPES,
  type QuotaEntity,
  quotaRecord,
} from '../../metadata/image/client_quotas_image.ts';
import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { addressBytes } from '../../model/ip_address.ts';
import { MAX_REQUEST_RESOURCES } from '../../model/limits.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { ControllerContext } from '../controller_context.ts';
import { atomically, type Decision } from '../decision.ts';
import type { StepRules } from '../request_steps.ts';

type Entry = AlterClientQuotasRequest['entries'][number];
type Operation = Entry['ops'][number];

/** The quotas of users and client ids, and whether a value has to be a whole number. */
const CLIENT_QUOTAS: ReadonlyMap<string, { readonly isWhole: boolean }> = new Map([
  ['producer_byte_rate', { isWhole: true }],
  ['consumer_byte_rate', { isWhole: true }],
  ['request_percentage', { isWhole: false }],
  ['controller_mutation_rate', { isWhole: false }],
]);
const IP_QUOTAS: typeof CLIENT_QUOTAS = new Map([['connection_creation_rate', { isWhole: true }]]);

/** The rounding error that a whole number may have. */
const FRACTION_TOLERANCE = 1e-6;

export const ALTERED_QUOTAS: StepRules<AlterClientQuotasRequest, 'entries', 'entries'> = {
  entriesIn: 'entries',
  resultsIn: 'entries',
  keyOf: ({ entity }) => keyOfEntity(new Map(entity.map(part => [part.entityType, part.entityName]))),
  maxSize: MAX_REQUEST_RESOURCES,
};

/** Sets and removes quotas (KIP-546). An entry that is refused does not affect the others. */
export function alterClientQuotas(
  { image }: ControllerContext,
  request: AlterClientQuotasRequest,
): Decision<MessageInput<typeof AlterClientQuotasResponse>> {
  const records: MetadataRecord[] = [];
  const seen = new Set<string>();
  const entries = request.entries.map(entry => {
    const parts = inResponseOrder(entry.entity);
    const entity = entityOf(entry);
    const changed = failed(entity)
      ? entity
      : changesOf(entry, entity, { seen, current: image.clientQuotas.of(entity)?.values });
    if (failed(changed)) return { entity: parts, errorCode: changed.code, errorMessage: changed.message };
    for (const record of changed) records.push(record);
    return { entity: parts, errorCode: Errors.NONE, errorMessage: null };
  });
  return atomically({ throttleTimeMs: 0, entries }, request.validateOnly ? [] : records);
}

const refuse = (why: string) => new Failure(Errors.INVALID_REQUEST, `Cannot change the quota: ${why}`);

function entityOf({ entity: parts }: Entry): QuotaEntity | Failure {
  if (parts.length === 0) return refuse('the entity names neither a user, nor a client-id, nor an ip');
  const entity = new Map<string, string | null>();
  for (const { entityType, entityName } of parts) {
    if (!(QUOTA_ENTITY_TYPES as readonly string[]).includes(entityType)) {
      return refuse(`"${entityType}" is not one of the entity types ${QUOTA_ENTITY_TYPES.join(', ')}`);
    }
    if (entity.has(entityType)) return refuse(`the entity has the type ${entityType} twice`);
    if (entityName === '')
      return refuse(`the name of the ${entityType} is empty: null stands for the default`);
    entity.set(entityType, entityName);
  }
  if (entity.has('ip') && entity.size > 1)
    return refuse('an ip cannot be combined with a user or a client-id');
  return entity;
}

interface Known {
  /** The entities of earlier entries. */
  readonly seen: Set<string>;
  /** The current quotas of the entity. */
  readonly current: ReadonlyMap<string, number> | undefined;
}

function changesOf(
  { ops }: Entry,
  entity: QuotaEntity,
  { seen, current }: Known,
): MetadataRecord[] | Failure {
  const id = keyOfEntity(entity);
  if (seen.has(id)) return refuse('the entity is in the request twice');
  seen.add(id);
  const ip = entity.get('ip') ?? undefined;
  // Earlier releases stored other names, and these can still be removed.
  if (ip !== undefined && addressBytes(ip) === undefined && ops.some(op => !op.remove)) {
    return refuse(`"${ip}" is not an IP address: give the address of the clients, not a host name`);
  }
  const quotas = entity.has('ip') ? IP_QUOTAS : CLIENT_QUOTAS;
  const wanted = new Map<string, number | undefined>();
  for (const op of ops) {
    const problem = wanted.has(op.key) ? `${op.key} is changed twice` : problemOf(op, quotas);
    if (problem !== undefined) return refuse(problem);
    wanted.set(op.key, op.remove ? undefined : op.value);
  }
  return [...wanted]
    .filter(([key, value]) => current?.get(key) !== value)
    .map(([key, value]) => quotaRecord(entity, key, value));
}

function problemOf({ key, value, remove }: Operation, quotas: typeof CLIENT_QUOTAS): string | undefined {
  const quota = quotas.get(key);
  if (quota === undefined)
    return `"${key}" is not a quota of this entity, which has ${[...quotas.keys()].join(', ')}`;
  if (remove) return undefined;
  if (!(value > 0) || value === Number.POSITIVE_INFINITY) return `${key} is ${value}, but must be above 0`;
  if (quota.isWhole && Math.abs(Math.round(value) - value) > FRACTION_TOLERANCE) {
    return `${key} is ${value}, but must be a whole number`;
  }
  return undefined;
}
