/*
 * A few mutants for each commit. Nearly every change of the product changes what each seed does, so a bug that one seed in
 * fifty finds may survive a hunt by chance. The sample has only bugs that most seeds find: they cost a few seconds, and
 * survive only if the simulator no longer sees them.
 */
import { createHash } from 'node:crypto';

const SAMPLE_SIZE = 3;

export const QUICK_MUTANTS: readonly string[] = [
  'ack-alone',
  'follower-before-sync',
  'sync-skipped',
  'metadata-before-sync',
  'aborted-not-indexed',
  'open-passed',
  'owners-ignored',
  'marker-before-decision',
  'acquired-records-delivered',
  'tasks-taken-early',
];

/** @param key the same text, such as the hash of a commit, gives the same sample */
export function sampleMutants(key: string): string[] {
  const rank = (name: string) => createHash('sha256').update(`${key} ${name}`).digest().readUInt32BE();
  return QUICK_MUTANTS.toSorted((a, b) => rank(a) - rank(b)).slice(0, SAMPLE_SIZE);
}
