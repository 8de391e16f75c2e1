/** GET /api/v1/backup */
export interface Backup {
  /** Null without `backup.url`. */
  readonly url: string | null;
  /** The time since the newest restore point last matched the cluster; null if none is known. */
  readonly ageMs: number | null;
  readonly problems: readonly string[];
  /** The newest restore points, newest first. */
  readonly restorePoints: readonly RestorePoint[];
  readonly oldestRestorePointMs: number | null;
  /** The time of a partial restore point that is newer than all complete ones. */
  readonly partialRestorePointMs: number | null;
  /** The time of the last restore point that the brokers have read back whole. */
  readonly provenRestorePointMs: number | null;
  /** Records that were deleted before the backup had them. */
  readonly gaps: readonly {
    readonly timeMs: number;
    readonly topic: string;
    readonly partition: number;
    readonly startOffset: string;
    readonly endOffset: string;
  }[];
  /** Null without a backup, and if the node is no broker with this `backup.url` or the user may not see its settings. */
  readonly setup: BackupSetup | null;
}

/** The settings of the backup, and the topics that they choose among those that the user may describe. */
export interface BackupSetup {
  /** The URL with its options, such as the endpoint, as a restore needs it. */
  readonly url: string;
  readonly intervalMs: number;
  readonly retentionMs: number;
  /** 0 if the rehearsal is off. */
  readonly rehearsalBytesPerSecond: number;
  readonly topicPatterns: readonly string[];
  readonly includedCount: number;
  readonly leftOutCount: number;
  /** The first names of the topics that are left out. */
  readonly leftOut: readonly string[];
}

export interface RestorePoint {
  readonly sequence: number;
  readonly timeMs: number;
  readonly topicCount: number;
  readonly sizeBytes: number;
}
