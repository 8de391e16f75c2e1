/* Avro's decimals, which are texts such as "19.90" in JSON here. */

import type avro from 'avsc';
import type { DecimalType } from './avro_schema.ts';

export function decimalText(bytes: Buffer, { scale }: DecimalType): string {
  const unsigned = bytes.length === 0 ? 0n : BigInt(`0x${bytes.toString('hex')}`);
  const value = BigInt.asIntN(8 * bytes.length, unsigned);
  const digits = digitsOf(value).padStart(scale + 1, '0');
  const whole = digits.slice(0, digits.length - scale);
  return `${value < 0n ? '-' : ''}${whole}${scale === 0 ? '' : `.${digits.slice(-scale)}`}`;
}

/** @param value the digits without the point. @returns undefined if they exceed the precision or the size of the type */
export function decimalBytes(value: bigint, { precision, underlyingType }: DecimalType): Buffer | undefined {
  const bits = (value < 0n ? ~value : value).toString(2).length + 1;
  const { size = Math.ceil(bits / 8) } = underlyingType as Partial<avro.types.FixedType>;
  if (bits > 8 * size || digitsOf(value).length > precision) return undefined;
  const hex = BigInt.asUintN(8 * size, value).toString(16);
  return Buffer.from(hex.padStart(2 * size, '0'), 'hex');
}

function digitsOf(value: bigint): string {
  return String(value < 0n ? -value : value);
}
