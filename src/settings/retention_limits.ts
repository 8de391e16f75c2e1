import type { TopicSettings } from './topic_settings.ts';

export type Retention = Pick<TopicSettings, 'cleanupPolicy' | 'retentionBytes' | 'retentionMs'>;

/** The age and the size above which a topic deletes records; infinite where it has no limit. */
export function retentionLimits({ cleanupPolicy, retentionBytes, retentionMs }: Retention) {
  const limit = (value: number) => (cleanupPolicy.delete && value >= 0 ? value : Infinity);
  return { ageMs: limit(retentionMs), sizeBytes: limit(retentionBytes) };
}

/** Whether `after` deletes records that `before` keeps. */
export function isRetentionLowered(before: Retention, after: Retention): boolean {
  const [old, present] = [retentionLimits(before), retentionLimits(after)];
  return present.ageMs < old.ageMs || present.sizeBytes < old.sizeBytes;
}

/** Matches the settings of topics and brokers that decide which records are deleted. */
export const RETENTION_SETTING = /^(log\.)?(retention\.(ms|bytes)|cleanup\.policy)$/;
