import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { Alert } from '../alert.ts';
import type { ToldGroup, ToldGroups } from '../delivery/notifier.ts';
import type { Silence } from '../delivery/silences.ts';

/** The state of alerts that the next active controller, or the next process of a node, loads. */
export interface AlertMemory extends ToldGroups {
  readonly alerts: readonly Alert[];
  /** The sinks that got notifications; earlier releases did not write them. */
  readonly sinks?: readonly string[];
}

/** Joins the states of two pipelines of one node. */
export function joinMemories(
  earlier: AlertMemory | undefined,
  later: AlertMemory | undefined,
): AlertMemory | undefined {
  if (earlier === undefined || later === undefined) return earlier ?? later;
  return {
    ...earlier,
    alerts: [...earlier.alerts, ...later.alerts],
    told: [...earlier.told, ...later.told],
    telling: [...earlier.telling, ...later.telling],
  };
}

/** The longest value of a setting. */
const MAX_CHARACTERS = 32_000;
/** The state that fits into 32,000 characters never inflates to more. */
const MAX_INFLATED_BYTES = 4 * 1024 * 1024;
/** Stores no more alerts than this: first the firing ones, the oldest before the others. */
const MAX_ALERTS = 500;

/**
 * Encodes the state as the value of a setting. If it is too long, the youngest alerts are left out, and some
 * fingerprints of each notified group. No group is left out, because the next controller has to resolve it.
 */
export function encodeMemory({ alerts, told, telling, sinks }: AlertMemory): string {
  const order = { firing: 0, pending: 1, resolved: 2 };
  const sorted = [...alerts].sort(
    (left, right) => order[left.state] - order[right.state] || left.sinceMs - right.sinceMs,
  );
  for (let share = 1; ; share *= 0.7) {
    const kept = sorted.slice(0, Math.floor(MAX_ALERTS * share));
    const some = (groups: readonly ToldGroup[]) =>
      groups.map(group => ({
        ...group,
        firing: group.firing.slice(0, Math.max(1, Math.floor(MAX_ALERTS * share))),
      }));
    const state = { version: 1, alerts: kept, told: some(told), telling: some(telling), sinks };
    const text = deflateRawSync(JSON.stringify(state)).toString('base64url');
    if (text.length <= MAX_CHARACTERS || kept.length === 0) return text;
  }
}

/** @returns undefined for a value that this release can't read */
export function decodeMemory(text: string): AlertMemory | undefined {
  const value = decode(text) as Partial<Record<'version' | keyof AlertMemory, unknown>> | undefined;
  if (value?.version !== 1 || !Array.isArray(value.alerts) || !Array.isArray(value.told)) return undefined;
  // Earlier releases did not write `telling`.
  const telling = Array.isArray(value.telling) ? (value.telling as ToldGroup[]) : [];
  const sinks = Array.isArray(value.sinks) ? (value.sinks as string[]) : [];
  return { alerts: value.alerts as Alert[], told: value.told as ToldGroup[], telling, sinks };
}

/** Encodes a silence as an element of a list setting. */
export function encodeSilence(silence: Silence): string {
  return deflateRawSync(JSON.stringify(silence)).toString('base64url');
}

/** Decodes the elements of a list setting; invalid ones are skipped. */
export function decodeSilences(elements: readonly string[]): { silence: Silence; element: string }[] {
  return elements.flatMap(element => {
    const silence = decode(element) as Silence | undefined;
    return typeof silence?.id === 'string' && Array.isArray(silence.matchers) ? [{ silence, element }] : [];
  });
}

function decode(text: string): unknown {
  try {
    const bytes = inflateRawSync(Buffer.from(text, 'base64url'), { maxOutputLength: MAX_INFLATED_BYTES });
    return JSON.parse(bytes.toString());
  } catch {
    return undefined;
  }
}
