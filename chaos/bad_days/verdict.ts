/* Turns the observations of a bad day into the cells of a table, and into failures. Times are reported, not required. */
import { counted } from '../../src/model/counted.ts';
import type { Day } from './days.ts';
import type { Observed } from './observe.ts';

/** An acknowledgement that takes longer is not normal. */
const SLOW_MS = 500;
/** Progress is judged by the records of this time before the repair. */
const LAST_MS = 5_000;

const seconds = (ms: number) => `${(ms / 1_000).toFixed(ms < 10_000 ? 1 : 0)} s`;

const slowOf = ({ deliveries }: Observed) =>
  deliveries.filter(({ sentMs, doneMs }) => doneMs - sentMs > SLOW_MS);

function hasProgressed(seen: Observed): boolean {
  return seen.failed === 0 && slowOf(seen).every(({ doneMs }) => doneMs < seen.repairedMs - LAST_MS);
}

function harmOf({ exits, failed, lost, duplicated }: Observed): string[] {
  return [
    exits > 0 ? `${counted(exits, 'node')} exited` : '',
    lost > 0 ? `${counted(lost, 'acknowledged record')} could not be read` : '',
    duplicated > 0 ? `${counted(duplicated, 'record')} duplicated` : '',
    failed > 0 ? `${counted(failed, 'record')} never acknowledged` : '',
  ].filter(Boolean);
}

export function clientsSaw(day: Day, seen: Observed): string {
  const longestMs = seen.deliveries.reduce((most, { sentMs, doneMs }) => Math.max(most, doneMs - sentMs), 0);
  const normalMs = slowOf(seen).at(-1)?.doneMs;
  let course = normalMs === undefined ? '' : `normal after ${seconds(normalMs)}`;
  if (!hasProgressed(seen)) course = 'not normal before the repair';
  if (day.requires.includes('calm'))
    course = seen.hasMoved ? 'leaders or in-sync replicas changed' : 'nothing moved';
  return [seen.failed > 0 ? '' : `waited up to ${seconds(longestMs)}`, course, seen.remark, ...harmOf(seen)]
    .filter(Boolean)
    .join('; ');
}

export function healthSaid({ health }: Observed): string {
  const states = [...health].filter(([state]) => state !== 'green');
  return states.map(([state, ms]) => `${state} after ${seconds(ms)}`).join(', ') || 'green';
}

export function firstAlert({ alerts }: Observed): string {
  const [first] = alerts;
  return first === undefined ? 'none' : `${first[0]} after ${seconds(first[1])}`;
}

export function failuresOf({ requires }: Day, seen: Observed): string[] {
  const unmet = {
    alert: seen.alerts.size === 0 ? 'no alert was sent' : '',
    red: seen.health.has('red') ? '' : 'health was never red',
    progress: hasProgressed(seen) ? '' : 'writes were not normal again before the repair',
    calm: seen.hasMoved ? 'the controller, a leader or an in-sync set changed' : '',
  };
  const early = [...seen.alerts].filter(([, ms]) => ms < 0).map(([name]) => `${name} fired before the fault`);
  return [...harmOf(seen), ...early, ...requires.map(name => unmet[name])].filter(Boolean);
}
