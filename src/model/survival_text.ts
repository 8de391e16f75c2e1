import { listed } from './counted.ts';

const MAX_NAMED = 3;

/** Puts into words how many more machines a cluster can lose; null if that is not known. */
export function survivalText(machines: number | null): string {
  if (machines === null) return 'unknown';
  if (machines === 0) return 'none';
  return machines === 1 ? 'one more machine' : `${machines} more machines`;
}

/** Continues {@link survivalText} in a cluster with racks. It speaks of brokers, since other nodes have no known rack. */
export function rackSurvivalText(
  machines: number | null,
  racks: readonly { readonly name: string; readonly canBeLost: boolean }[] | undefined,
): string {
  if (machines === null || machines === 0 || racks === undefined) return '';
  const needed = racks.filter(({ canBeLost }) => !canBeLost).map(({ name }) => name);
  if (needed.length === 0) return ', or the brokers of any one rack';
  return `, but ${needed.length === 1 ? 'not rack' : 'none of the racks'} ${listed(needed, MAX_NAMED)}`;
}
