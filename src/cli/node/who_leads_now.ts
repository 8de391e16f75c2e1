import { counted } from '../../model/counted.ts';

/** The fields of the line that the controller logs about brokers that are gone. */
export interface Fencing {
  readonly brokers: readonly number[];
  readonly why: string;
  readonly newLeaders: number;
  readonly leaderless: number;
}

/**
 * Describes what happened to the partitions of brokers that are gone.
 * @param tookMs the time since the end of the broker; undefined if it is not known
 */
export function whoLeadsNow(
  { brokers, leaderless, newLeaders, why }: Fencing,
  tookMs: number | undefined,
): string {
  const [who, are] =
    brokers.length === 1 ? [`broker ${brokers[0]}`, 'is'] : [`brokers ${brokers.join(', ')}`, 'are'];
  const waiting = `${counted(leaderless, 'partition has', 'partitions have')} no leader until ${who} ${are} back`;
  if (newLeaders === 0) return `${leaderless === 0 ? `${who} led no partitions` : waiting}: ${why}`;
  const took = tookMs === undefined ? '' : `, ${Math.round(tookMs)} ms later`;
  const rest = leaderless === 0 ? '' : `; ${waiting}`;
  return `others lead ${counted(newLeaders, 'partition')} of ${who}${took}: ${why}${rest}`;
}
