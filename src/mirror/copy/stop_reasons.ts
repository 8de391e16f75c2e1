/** The reasons why a partition is not copied any further. The keys are stored, and are labels of alerts. */
const STOP_REASONS = {
  diverged:
    'the source has replaced records that were copied, as after an unclean election, or a broker of an older release wrote to the copy',
  truncated:
    'the source has lost records that were copied, as after an unclean election, or a broker of an older release wrote to the copy',
  overtaken: 'the source has deleted records before they were copied',
  compacted:
    'the mirror was behind for longer than delete.retention.ms, and may have missed tombstones or transaction markers',
  recreated: 'the topic was deleted and created again at the source',
  deleted: 'the source no longer has it',
  unreadable: 'the source sends batches that are damaged',
} as const;

export type StopReason = keyof typeof STOP_REASONS;

export const stopText = (reason: string): string => STOP_REASONS[reason as StopReason] ?? reason;
