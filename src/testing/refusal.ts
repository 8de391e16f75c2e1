import { ZERO_UUID } from '../model/uuid.ts';
import type { Api, FieldKind, Fields } from '../protocol/schema.ts';
import { includesVersion } from '../protocol/versions.ts';

type Value = Readonly<Record<string, unknown>>;

/** Names of the field for a partition index, which can differ between request and response. */
const INDEX_NAMES = ['index', 'partitionIndex', 'partition', 'partitionId'];

interface Refusal {
  readonly code: number;
  readonly version: number;
}

/** Creates the response that refuses a whole request, with the error code for each topic and partition in it. */
export function refusal(api: Api, request: Value, how: Refusal): Value {
  return answer(api.response.fields, { fields: api.request.fields, value: request }, how);
}

/** Replaces all error codes that a response has in its version. */
export function withErrorCodes(api: Api, response: unknown, { code, version }: Refusal): unknown {
  const replace = (fields: Fields, value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(each => replace(fields, each));
    if (typeof value !== 'object' || value === null) return value;
    const result: Record<string, unknown> = { ...value };
    for (const [name, { kind, versions }] of Object.entries(fields)) {
      if (!(name in result) || !includesVersion(versions, version)) continue;
      const inner = kind.type === 'struct' ? kind.fields : elementOf(kind);
      if (name === 'errorCode') result[name] = code;
      else if (inner !== undefined) result[name] = replace(inner, result[name]);
    }
    return result;
  };
  return replace(api.response.fields, response);
}

interface Asked {
  readonly fields: Fields;
  readonly value: Value;
}

function answer(fields: Fields, asked: Asked, how: Refusal): Value {
  const { code, version } = how;
  const lists = Object.entries(asked.fields).filter(([, { kind }]) => elementOf(kind) !== undefined);
  const result: Record<string, unknown> = {};
  for (const [name, { kind, options, versions }] of Object.entries(fields)) {
    if (!includesVersion(versions, version)) continue;
    const element = elementOf(kind);
    if (name === 'errorCode') result[name] = code;
    else if (element !== undefined && options.tag === undefined) {
      const at = Math.max(
        lists.findIndex(([other]) => other === name),
        0,
      );
      const [source] = lists.splice(at, 1);
      const asking = source === undefined ? [] : ((asked.value[source[0]] as readonly Value[] | null) ?? []);
      const inner = source === undefined ? {} : elementOf(source[1].kind)!;
      // Lists of errors about single records stay empty.
      const isPlace = 'errorCode' in element || Object.values(element).some(each => elementOf(each.kind));
      result[name] = isPlace ? asking.map(value => answer(element, { fields: inner, value }, how)) : [];
    } else if (options.default === undefined && options.ignorable !== true && options.tag === undefined) {
      const isNullable = includesVersion(options.nullable ?? 'none', version);
      result[name] = asked.value[askedName(name, asked.value)] ?? emptyOf(kind, isNullable);
    } else if (name in asked.value) result[name] = asked.value[name];
  }
  return result;
}

const askedName = (name: string, value: Value): string =>
  INDEX_NAMES.includes(name) ? (INDEX_NAMES.find(each => each in value) ?? name) : name;

function elementOf(kind: FieldKind): Fields | undefined {
  return kind.type === 'array' && typeof kind.element === 'object' ? kind.element : undefined;
}

function emptyOf(kind: FieldKind, isNullable: boolean): unknown {
  if (isNullable) return null;
  switch (kind.type) {
    case 'array':
    case 'records':
      return [];
    case 'struct':
      return {};
    case 'string':
      return '';
    case 'uuid':
      return ZERO_UUID;
    case 'bytes':
      return Buffer.alloc(0);
    case 'bool':
      return false;
    case 'int64':
      return -1n;
    default:
      return -1;
  }
}
