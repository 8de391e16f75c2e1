import type { Api, Field, Fields, Message, MessageInput, PrimitiveName } from '../../src/protocol/schema.ts';
import { includesVersion } from '../../src/protocol/versions.ts';

/** The value of a field in the list's entry with this index. `length` is that of the request's outer lists. */
type Value = (index: number, length: number) => unknown;

/** Values by the name of their field, or by `list.field` where fields of the same name differ. */
export type FieldValues = Readonly<Record<string, Value>>;

const PLAIN: { readonly [Name in PrimitiveName]: unknown } = {
  bool: false,
  int8: 0,
  int16: 0,
  uint16: 0,
  int32: 0,
  uint32: 0,
  int64: 0n,
  float64: 0,
  string: '',
  bytes: Buffer.alloc(0),
  records: [],
  uuid: 'AAAAAAAAAAAAAAAAAAAAAA',
};

/**
 * Makes a request of any API from its declaration. Its outer lists have `size` entries, and its inner lists one.
 * `values` has the fields whose values matter.
 */
export function sizedRequest<A extends Api>(
  { request }: A,
  {
    size,
    values,
    version,
  }: { readonly size: number; readonly values: FieldValues; readonly version: number },
): MessageInput<A['request']> {
  const struct = (fields: Fields, list: string, index: number, length: number): object => {
    const present = Object.entries(fields).filter(([, { versions, options }]) =>
      includesVersion(options.tagged ?? versions, version),
    );
    return Object.fromEntries(
      present.map(([name, field]) => [name, value(field, name, list, index, length)]),
    );
  };
  const value = (field: Field, name: string, list: string, index: number, length: number): unknown => {
    const known = values[`${list}.${name}`] ?? values[name];
    const { kind, options } = field;
    if (kind.type === 'struct') return known?.(index, length) ?? struct(kind.fields, name, index, length);
    if (kind.type !== 'array') {
      if (known !== undefined) return known(index, length);
      return 'default' in options ? options.default : PLAIN[kind.type];
    }
    if (known !== undefined && typeof kind.element !== 'string') return known(index, length);
    const { element } = kind;
    return Array.from({ length }, (_, at) => {
      const position = length > 1 ? at : index;
      return typeof element === 'string'
        ? (known?.(position, length) ?? PLAIN[element])
        : struct(element, name, position, 1);
    });
  };
  return struct((request as Message).fields, '', 0, size) as MessageInput<A['request']>;
}
