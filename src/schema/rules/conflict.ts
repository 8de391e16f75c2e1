import type { Comparison } from '../../registry/schema_judge.ts';

export type Sides = Pick<Comparison, 'readerName' | 'writerName'>;

/** @param code the name that other registries give the reason, which scripts look for */
export function conflict(text: string, code: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1)} (${code})`;
}
