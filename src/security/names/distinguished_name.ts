/*
 * Distinguished names as Java writes them (X500Principal in RFC 2253): ACLs and `super.users` of Kafka's users have
 * their exact text. That text depends on the tags and bytes of the values, which X509Certificate does not reveal.
 */

import { Set as AsnSet, type BaseBlock, fromBER, ObjectIdentifier, Sequence } from 'asn1js';

/** The attributes that have a name; all others are written as numbers. */
const KEYWORDS: ReadonlyMap<string, string> = new Map([
  ['2.5.4.3', 'CN'],
  ['2.5.4.6', 'C'],
  ['2.5.4.7', 'L'],
  ['2.5.4.8', 'ST'],
  ['2.5.4.9', 'STREET'],
  ['2.5.4.10', 'O'],
  ['2.5.4.11', 'OU'],
  ['0.9.2342.19200300.100.1.1', 'UID'],
  ['0.9.2342.19200300.100.1.25', 'DC'],
]);

/** Longer identifiers take long to write as numbers, and no authority has one. */
const MAX_OID_BYTES = 64;

/** The tag of a certificate's version. */
const VERSION_TAG = 0xa0;

/** The tags of strings that are written as text; Java reads the bytes of all of them as UTF-8. */
const TEXT_TAGS: ReadonlySet<number> = new Set([0x0c, 0x13, 0x14, 0x16, 0x1b, 0x1e]);

/** The subject of a certificate in DER, such as `CN=alice,OU=sales,C=DE`; undefined if the certificate is malformed. */
export function subjectOf(certificate: Buffer): string | undefined {
  const fields = itemsOf(itemsOf(decode(certificate))?.[0]);
  // The version is left out in certificates of version 1.
  const subject = itemsOf(fields?.[fields[0]?.valueBeforeDecodeView[0] === VERSION_TAG ? 5 : 4]);
  return joined(subject?.map(partText).reverse(), ',');
}

function decode(bytes: Buffer): BaseBlock | undefined {
  try {
    const { offset, result } = fromBER(bytes, { parseEmbedded: false });
    return offset < 0 ? undefined : result;
  } catch {
    return undefined;
  }
}

function itemsOf(value: BaseBlock | undefined): readonly BaseBlock[] | undefined {
  return value instanceof Sequence ? value.valueBlock.value : undefined;
}

function joined(texts: readonly (string | undefined)[] | undefined, separator: string): string | undefined {
  return texts?.includes(undefined) ? undefined : texts?.join(separator);
}

function partText(part: BaseBlock): string | undefined {
  return part instanceof AsnSet ? joined(part.valueBlock.value.map(attributeText), '+') : undefined;
}

function attributeText(attribute: BaseBlock): string | undefined {
  const [type, value] = itemsOf(attribute) ?? [];
  if (!(type instanceof ObjectIdentifier) || value === undefined || type.lenBlock.length > MAX_OID_BYTES)
    return undefined;
  const oid = type.getValue();
  const keyword = KEYWORDS.get(oid);
  const encoded = Buffer.from(value.valueBeforeDecodeView);
  if (keyword === undefined || !TEXT_TAGS.has(encoded[0]!))
    return `${keyword ?? oid}=#${encoded.toString('hex')}`;
  return `${keyword}=${escaped(encoded.toString('utf8', encoded.length - value.lenBlock.length))}`;
}

function escaped(text: string): string {
  // A pattern for the spaces at the end would take minutes for a name with many spaces inside.
  let end = text.length;
  while (end > 0 && isOuterSpace(text[end - 1])) end--;
  let start = 0;
  while (start < end && isOuterSpace(text[start])) start++;
  const inside = text.slice(start, end).replace(/[,=+<>#;"\\]/g, '\\$&');
  return `${escapedSpaces(text.slice(0, start))}${inside}${escapedSpaces(text.slice(end))}`.replaceAll(
    '\0',
    '\\00',
  );
}

const isOuterSpace = (letter: string | undefined) => letter === ' ' || letter === '\r';

const escapedSpaces = (spaces: string) => spaces.replace(/./gs, '\\$&');
