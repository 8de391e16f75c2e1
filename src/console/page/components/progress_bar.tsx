interface ProgressBarProps {
  readonly done: number;
  readonly total: number;
  readonly width: `${number}px`;
}

/** A bar. The text beside it must say the same, for screen readers. */
export function ProgressBar({ done, total, width }: ProgressBarProps) {
  return (
    <span class="progress" style={{ width }}>
      <i style={{ width: `${total === 0 ? 0 : Math.min(100, Math.floor((100 * done) / total))}%` }} />
    </span>
  );
}
