import { type Context, Hono } from 'hono';
import { problemsOf } from '../../backup/read/status_problems.ts';
import { isBackedUp } from '../../backup/write/layout.ts';
import { describeBackup } from '../../client/admin/backup.ts';
import { failed } from '../../model/failure.ts';
import { describeLocation, formatStoreUrl, parseStoreUrl } from '../../model/store_location.ts';
import { isOfBrokers } from '../../model/topic_name.ts';
import type { Backup, BackupSetup } from '../api/backup.ts';
import type { ConsoleNode } from '../console_node.ts';
import type { ConsoleServices } from '../console_services.ts';
import { needs } from '../needs.ts';
import { orRefuse } from '../refusal.ts';
import { hasRight } from '../visitor.ts';

const MAX_NAMED_TOPICS = 20;

const NO_BACKUP: Backup = {
  url: null,
  ageMs: null,
  problems: [],
  restorePoints: [],
  oldestRestorePointMs: null,
  partialRestorePointMs: null,
  provenRestorePointMs: null,
  gaps: [],
  setup: null,
};

/** `/api/v1/backup` */
export function backupRoutes({ node }: ConsoleServices): Hono {
  return new Hono().get('/api/v1/backup', needs('viewer', 'DESCRIBE Cluster'), async context => {
    const { backup, membership } = node.parts;
    const status = membership === undefined ? orRefuse(await describeBackup(node.client)) : backup?.status;
    if (status === undefined) return context.json(NO_BACKUP);
    const { ageMs, gaps, oldestPointMs, points, url } = status;
    return context.json({
      url,
      ageMs: ageMs < 0 ? null : ageMs,
      problems: problemsOf(status),
      restorePoints: points,
      oldestRestorePointMs: oldestPointMs < 0 ? null : oldestPointMs,
      partialRestorePointMs: status.partialMs || null,
      provenRestorePointMs: status.provenMs || null,
      gaps: gaps.map(gap => ({
        ...gap,
        startOffset: String(gap.startOffset),
        endOffset: String(gap.endOffset),
      })),
      setup: membership === undefined ? null : setupOf(node, context, url),
    } satisfies Backup);
  });
}

/** @param url the location that the backup's coordinator reports */
function setupOf(node: ConsoleNode, context: Context, url: string): BackupSetup | null {
  if (!hasRight(context, 'DESCRIBE_CONFIGS Cluster')) return null;
  const settings = node.parts.node.current;
  const location = parseStoreUrl(settings.backupUrl);
  if (failed(location) || describeLocation(location) !== url) return null;
  const topics = Array.from(node.image.topics.all(), ({ name }) => name).filter(
    name => !isOfBrokers(name) && hasRight(context, 'DESCRIBE Topic', name),
  );
  const leftOut = topics.filter(name => !isBackedUp(name, settings.backupTopics)).sort();
  return {
    url: formatStoreUrl(location),
    intervalMs: settings.backupIntervalMs,
    retentionMs: settings.backupRetentionMs,
    rehearsalBytesPerSecond: settings.backupRehearsalBytesPerSecond,
    topicPatterns: settings.backupTopics,
    includedCount: topics.length - leftOut.length,
    leftOutCount: leftOut.length,
    leftOut: leftOut.slice(0, MAX_NAMED_TOPICS),
  };
}
