import type { ListenerTls } from '../../../model/ports.ts';
import type { CertificateView, RefusedCertificate } from '../rules/node_rules.ts';

const DAY_MS = 86_400_000;

/** A listener with TLS. */
export interface SecuredListener {
  readonly name: string;
  readonly tls: Pick<ListenerTls, 'certificates' | 'problem'>;
}

/** Each certificate once, although several listeners may use it. */
export function certificateViews(
  listeners: readonly SecuredListener[],
  nowMs: number,
): readonly CertificateView[] {
  const days = new Map<string, number>();
  for (const { subject, validUntilMs } of listeners.flatMap(({ tls }) => tls.certificates)) {
    const daysLeft = (validUntilMs - nowMs) / DAY_MS;
    days.set(subject, Math.min(daysLeft, days.get(subject) ?? Infinity));
  }
  return Array.from(days, ([subject, daysLeft]) => ({ subject, daysLeft }));
}

/** The listeners that go on with old certificates because the new ones can't be used. */
export function refusedCertificates(listeners: readonly SecuredListener[]): readonly RefusedCertificate[] {
  return listeners.flatMap(({ name, tls: { problem } }) =>
    problem === undefined ? [] : { listener: name, problem },
  );
}
