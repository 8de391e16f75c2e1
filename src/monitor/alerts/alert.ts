import type { Labels } from '../metric.ts';

export type Severity = 'critical' | 'warning' | 'info';

/** A problem that a rule found. */
export interface Finding {
  /** The labels of the subject that has the problem. Together with the rule's name, they identify the alert. */
  readonly labels: Labels;
  readonly value: number;
  /** The problem in one sentence. */
  readonly summary: string;
  /** A command that shows more or solves the problem. */
  readonly command: string;
  /**
   * The brokers that cause the problem by being down. While each of them has an alert, lists fold this one under it.
   */
  readonly causes?: readonly number[];
  /** Replaces the `health` of the rule for this finding. */
  readonly health?: 'green' | 'yellow' | 'red';
}

/** The findings of a rule, with its settings. */
export interface Evaluation {
  /** `OfflinePartitions` */
  readonly name: string;
  readonly severity: Severity;
  /** Time for which a problem must last before its alert fires. */
  readonly forMs: number;
  /** Time for which an alert keeps firing after its problem was last found; for events, which don't last. */
  readonly keepFiringForMs: number;
  /** Undefined when the rule lacks data at the moment: its alerts stay as they are. */
  readonly findings: readonly Finding[] | undefined;
  /** Problems beyond those in `findings`, which are limited. */
  readonly more?: number;
  /** Labels and annotations that the rule adds to those of each finding. */
  readonly labels?: Labels;
  readonly annotations?: Labels;
}

/**
 *     (none) → pending     the rule found the problem
 *     pending → firing     the problem has lasted for the rule's `forMs`; at once if that is 0
 *     pending → (none)     the problem is gone
 *     firing → resolved    the problem has been gone for the rule's `keepFiringForMs`
 *     resolved → pending   the problem is back: this counts as a new alert
 *     resolved → (none)    some minutes later
 */
export type AlertState = 'pending' | 'firing' | 'resolved';

/** Times are wall-clock milliseconds, because alerts are handed from one controller to the next. */
export interface Alert {
  /** A hash of the labels, in 16 hexadecimal digits. */
  readonly fingerprint: string;
  /** Include `alertname` and `severity`. */
  readonly labels: Labels;
  readonly annotations: Labels;
  readonly state: AlertState;
  /** When the problem was first found. */
  readonly sinceMs: number;
  /** When the problem was last found. */
  readonly foundMs: number;
  /** Undefined until the alert is resolved. */
  readonly resolvedMs: number | undefined;
  readonly value: number;
  readonly causes: readonly number[];
}

export function alertName({ labels }: Alert): string {
  return labels['alertname']!;
}

/** FNV-1a over the labels, sorted by name. The two halves of 32 bits have different seeds. */
export function fingerprintOf(labels: Labels): string {
  const names = Object.keys(labels).sort();
  let low = 0x811c9dc5;
  let high = 0x9747b28c;
  for (const name of names) {
    for (const text of [name, labels[name]!]) {
      for (let at = 0; at < text.length; at++) {
        const code = text.charCodeAt(at);
        low = Math.imul(low ^ code, 0x01000193);
        high = Math.imul(high ^ code, 0x01000193);
      }
      low = Math.imul(low ^ 0xff, 0x01000193);
      high = Math.imul(high ^ 0xff, 0x01000193);
    }
  }
  const hex = (half: number) => (half >>> 0).toString(16).padStart(8, '0');
  return hex(high) + hex(low);
}
