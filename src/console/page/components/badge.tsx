import type { ComponentChildren } from 'preact';
import type { Alert } from '../../api/alerts.ts';
import type { Health } from '../../api/cluster.ts';
import type { Group, GroupStatus } from '../../api/groups.ts';
import type { Tone } from '../state/toasts.ts';

interface BadgeProps {
  readonly tone?: Tone | 'accent' | undefined;
  readonly isPlain?: boolean;
  readonly title?: string;
  readonly children: ComponentChildren;
}

export function Badge({ tone, isPlain, title, children }: BadgeProps) {
  return (
    <span class={['badge', tone, isPlain === true && 'plain'].filter(Boolean).join(' ')} title={title}>
      {children}
    </span>
  );
}

const HEALTH_TONES = { green: 'good', yellow: 'warn', red: 'bad' } as const;

export function HealthBadge({ status }: { status: Health['status'] }) {
  return <Badge tone={HEALTH_TONES[status]}>{`Health: ${status}`}</Badge>;
}

const SEVERITY_TONES = { critical: 'bad', warning: 'warn', info: 'info' } as const;

export function SeverityBadge({ severity }: { severity: Alert['severity'] }) {
  return <Badge tone={SEVERITY_TONES[severity]}>{severity}</Badge>;
}

const STATUSES: Readonly<
  Record<GroupStatus, { readonly tone?: Tone; readonly word: string; readonly title: string }>
> = {
  ok: { tone: 'good', word: 'keeps up', title: 'The group keeps up, or caught up recently.' },
  warn: { tone: 'warn', word: 'falls behind', title: 'The group commits offsets, but its lag never falls.' },
  stop: {
    tone: 'bad',
    word: 'stopped',
    title: 'The group has stopped committing offsets, although there are new records.',
  },
  stall: {
    tone: 'bad',
    word: 'stalled',
    title: 'The group commits the same offset again and again, although there are new records.',
  },
  rewind: { tone: 'bad', word: 'went back', title: 'The group went back to an earlier offset.' },
  miss: {
    tone: 'bad',
    word: 'misses records',
    title: 'Records were deleted before the group had read them, or its offset is beyond the end of the log.',
  },
  unknown: {
    word: 'unknown',
    title: 'The lag is not known, or the group has not committed often enough to judge it.',
  },
};

/** A badge that tells whether a group keeps up with its records, in all partitions or in one. */
export function GroupStatusBadge({ of }: { of: Pick<Group, 'isUnread' | 'status'> }) {
  if (of.isUnread && of.status !== 'miss') {
    return (
      <Badge tone="warn" title="There are records to read, but no member of the group reads them.">
        not read
      </Badge>
    );
  }
  const { title, tone, word } = STATUSES[of.status];
  return (
    <Badge tone={tone} title={title}>
      {word}
    </Badge>
  );
}
