import type { VersionRange } from './versions.ts';
import type { Payload } from './writer.ts';

/*
 * The language of the declarations in messages/. A message is a record of fields. A field has a type, the versions that
 * carry it, and a default for the others. Types are inferred from the declarations. Codecs are generated from them, for
 * each version, on first use.
 *
 *     export const Example = message({ name: 'Example', versions: '0-3', flexible: '2+' }, {
 *       name: string('0+'),
 *       reason: string('1+', { nullable: '1+', default: null, ignorable: true }),
 *       partitions: array('0+', { index: int32('0+'), offset: int64('0+', { default: -1n }) }),
 *     });
 *     export type Example = MessageOf<typeof Example>;
 */

/** The TypeScript types of the primitive types. int64 is a bigint, and uuid is base64url without padding. */
interface PrimitiveTypes {
  bool: boolean;
  int8: number;
  int16: number;
  uint16: number;
  int32: number;
  uint32: number;
  int64: bigint;
  float64: number;
  string: string;
  /** A view of the decoded frame. Copy it if it must outlive the request. */
  bytes: Buffer;
  /** Record batches, not decoded: views of the frame. When they are encoded, their chunks are not copied. */
  records: readonly Buffer[];
  uuid: string;
}

export type PrimitiveName = keyof PrimitiveTypes;

interface FieldOptions<Default> {
  /** The versions in which the field can be null. */
  readonly nullable?: VersionRange;
  /** The value in versions without the field, and of a tagged field that is absent. By default, it is zero or empty. */
  readonly default?: Default;
  /** Set if a value may be dropped silently in versions that can't carry it. Otherwise, encoding it is an error. */
  readonly ignorable?: true;
  /** The field's tag, in the versions of `tagged`; by default, in all versions of the field. */
  readonly tag?: number;
  readonly tagged?: VersionRange;
  /** `none`: the field keeps the old encoding, without a compact length, in flexible versions. */
  readonly flexible?: 'none';
}

export type FieldKind =
  | { readonly type: PrimitiveName }
  | { readonly type: 'array'; readonly element: PrimitiveName | Fields }
  | { readonly type: 'struct'; readonly fields: Fields };

/** A field of a message. `Value` is its type after decoding, `Input` its type for encoding. */
export interface Field<out Value = unknown, out Input = unknown, out Omissible extends boolean = boolean> {
  readonly kind: FieldKind;
  readonly versions: VersionRange;
  readonly options: FieldOptions<unknown>;
  /** Never set: carries the types for the compiler. */
  readonly types?: { value: Value; input: Input; omissible: Omissible };
}

export interface Fields {
  readonly [name: string]: Field;
}

type ValueOf<F> = F extends Field<infer Value, unknown, boolean> ? Value : never;
type InputOf<F> = F extends Field<unknown, infer Input, boolean> ? Input : never;
type OmissibleNames<S extends Fields> = {
  [Name in keyof S]: S[Name] extends Field<unknown, unknown, true> ? Name : never;
}[keyof S];

/** A decoded struct. Fields that the version lacks have their defaults. */
type StructValue<S extends Fields> = { -readonly [Name in keyof S]: ValueOf<S[Name]> };

/** A struct for encoding. Fields that have a default, or are tagged or ignorable, can be left out. */
type StructInput<S extends Fields> = {
  readonly [Name in Exclude<keyof S, OmissibleNames<S>>]: InputOf<S[Name]>;
} & { readonly [Name in OmissibleNames<S>]?: InputOf<S[Name]> | undefined };

type OrNull<Value, Options> = Options extends { nullable: VersionRange } ? Value | null : Value;
type IsOmissible<Options> = Options extends { default: unknown } | { ignorable: true } | { tag: number }
  ? true
  : false;

type ElementValue<E> = E extends PrimitiveName
  ? PrimitiveTypes[E]
  : E extends Fields
    ? StructValue<E>
    : never;
type ElementInput<E> = E extends PrimitiveName
  ? PrimitiveTypes[E]
  : E extends Fields
    ? StructInput<E>
    : never;

/** Shared by all fields without options: every program creates these fields when it starts, and there are many. */
const NO_OPTIONS = {};

function primitive<Name extends PrimitiveName>(type: Name) {
  const kind = { type };
  return <const Options extends FieldOptions<PrimitiveTypes[Name] | null> = Record<never, never>>(
    versions: VersionRange,
    options?: Options,
  ): Field<
    OrNull<PrimitiveTypes[Name], Options>,
    OrNull<PrimitiveTypes[Name], Options>,
    IsOmissible<Options>
  > => ({
    kind,
    versions,
    options: options ?? NO_OPTIONS,
  });
}

export const bool = primitive('bool');
export const int8 = primitive('int8');
export const int16 = primitive('int16');
export const uint16 = primitive('uint16');
export const int32 = primitive('int32');
export const uint32 = primitive('uint32');
export const int64 = primitive('int64');
export const float64 = primitive('float64');
export const string = primitive('string');
export const bytes = primitive('bytes');
export const records = primitive('records');
/** Records of a response. They can be encoded as a part of a file, which the connection sends. */
export const sentRecords = records as <const Options extends FieldOptions<null>>(
  versions: VersionRange,
  options: Options,
) => Field<
  OrNull<PrimitiveTypes['records'], Options>,
  OrNull<readonly Payload[], Options>,
  IsOmissible<Options>
>;
export const uuid = primitive('uuid');

export function array<
  const Element extends PrimitiveName | Fields,
  const Options extends FieldOptions<null> = Record<never, never>,
>(
  versions: VersionRange,
  element: Element,
  options?: Options,
): Field<
  OrNull<ElementValue<Element>[], Options>,
  OrNull<readonly ElementInput<Element>[], Options>,
  IsOmissible<Options>
> {
  return { kind: { type: 'array', element }, versions, options: options ?? NO_OPTIONS };
}

export function struct<
  const S extends Fields,
  const Options extends FieldOptions<null> = Record<never, never>,
>(
  versions: VersionRange,
  fields: S,
  options?: Options,
): Field<OrNull<StructValue<S>, Options>, OrNull<StructInput<S>, Options>, IsOmissible<Options>> {
  return { kind: { type: 'struct', fields }, versions, options: options ?? NO_OPTIONS };
}

interface MessageFacts {
  /** Kafka's name of the message: `ProduceRequest`, `TopicRecord`. */
  readonly name: string;
  /** The API key of a request or response, or the type of a record. Other data has none. */
  readonly key?: number;
  /** The versions that can be encoded and decoded; `none` if Kafka has removed the message. */
  readonly versions: VersionRange;
  /** The versions with compact lengths and tagged fields (KIP-482). */
  readonly flexible: VersionRange | 'none';
}

/** The declaration of a message. */
export interface Message<S extends Fields = Fields> extends MessageFacts {
  readonly fields: S;
}

export function message<const S extends Fields>(facts: MessageFacts, fields: S): Message<S> {
  return { fields, ...facts };
}

/** The type of a decoded message. */
export type MessageOf<M extends Message> = StructValue<M['fields']>;
/** The type of a message for encoding. */
export type MessageInput<M extends Message> = StructInput<M['fields']>;

/** The kind of listener that serves an API. */
export type ListenerKind = 'broker' | 'controller';

/** An API: a request with its response. */
export interface Api<Request extends Message = Message, Response extends Message = Message> {
  readonly key: number;
  /** Kafka's name: `Produce`. */
  readonly name: string;
  readonly listeners: readonly ListenerKind[];
  /** Set while the newest version is unstable. Kafka does not offer it to clients yet. */
  readonly latestVersionUnstable?: true | undefined;
  readonly request: Request;
  readonly response: Response;
}

/** All APIs get the same fields. V8 would compile the way of every request again when the first one of another shape comes. */
export function api<const Request extends Message, const Response extends Message>(
  declaration: Api<Request, Response>,
): Api<Request, Response> {
  const { key, name, listeners, latestVersionUnstable, request, response } = declaration;
  return { key, name, listeners, latestVersionUnstable, request, response };
}
