import { MAX_RECORD_BYTES } from '../model/limits.ts';
import type { SchemaRules } from '../records/check_schemas.ts';
import { CompressionType } from '../records/record_batch.ts';
import type { RecordRules } from '../records/validate_records.ts';
import type { LogConfig } from './log_config.ts';

/**
 * The rules of a topic's settings for records that clients produce at `nowMs`.
 * @param machineMs differs from `nowMs` while the clock is in doubt. Timestamps that fit either time are accepted
 */
export function recordRules(
  config: LogConfig,
  nowMs: number,
  machineMs = nowMs,
  schemas?: SchemaRules,
): RecordRules {
  const isProducersTime = config.messageTimestampType === 'CreateTime';
  const { messageTimestampBeforeMaxMs: beforeMs, messageTimestampAfterMaxMs: afterMs } = config;
  return {
    needsKeys: config.cleanupPolicy.compact,
    compression: compressionOf(config),
    compressionLevel: levelOf(config),
    earliestTimestamp:
      isProducersTime && isLimit(beforeMs)
        ? BigInt(Math.min(nowMs, machineMs)) - BigInt(beforeMs)
        : undefined,
    latestTimestamp:
      isProducersTime && isLimit(afterMs) ? BigInt(Math.max(nowMs, machineMs)) + BigInt(afterMs) : undefined,
    maxRecordBytes: MAX_RECORD_BYTES,
    schemas,
  };
}

function compressionOf({ compressionType }: LogConfig): CompressionType | undefined {
  if (compressionType === 'producer') return undefined;
  return CompressionType[compressionType === 'uncompressed' ? 'none' : compressionType];
}

function levelOf(config: LogConfig): number | undefined {
  if (config.compressionType === 'gzip') return config.compressionGzipLevel;
  return config.compressionType === 'zstd' ? config.compressionZstdLevel : undefined;
}

/** The largest values of the setting mean no limit. */
function isLimit(settingMs: number): boolean {
  return settingMs < Number.MAX_SAFE_INTEGER;
}
