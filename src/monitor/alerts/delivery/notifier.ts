import type { BrokerSettings } from '../../../settings/broker_settings.ts';
import type { Labels } from '../../metric.ts';
import { type Alert, alertName } from '../alert.ts';
import { hasPassed } from '../state/wall_time.ts';
import { type Silence, silenceOf } from './silences.ts';

/** Why nobody is notified of an alert. */
export type Muted = 'silenced' | 'inhibited';

/** A message about the alerts of one rule. */
export interface Notification {
  /**
   * Identifies the rule, and the node if the rule is about one. A newer message with the same key replaces an older
   * one.
   */
  readonly groupKey: string;
  readonly groupLabels: Labels;
  /** The firing alerts, then those that have resolved since the last message. Never empty. */
  readonly alerts: readonly Alert[];
  /** An earlier release sent the first message: webhooks know the group by a key without the cluster's id. */
  readonly hasOldKey: boolean;
}

/** The last message about a group: when it was sent, and which alerts fired. */
export interface ToldGroup {
  readonly key: string;
  readonly toldMs: number;
  readonly firing: readonly string[];
  /** Whether webhooks know the group by a key with the cluster's id; earlier releases did not write this. */
  readonly isKeyNamed?: boolean;
}

/** The state of a notifier, for the next one. */
export interface ToldGroups {
  readonly told: readonly ToldGroup[];
  /** Groups whose last message may not have arrived. */
  readonly telling: readonly ToldGroup[];
}

export interface NotifierSettings {
  readonly groupWaitMs: number;
  readonly groupIntervalMs: number;
  readonly repeatIntervalMs: number;
}

export function notifierSettings(settings: BrokerSettings): NotifierSettings {
  return {
    groupWaitMs: settings.alertsGroupWaitMs,
    groupIntervalMs: settings.alertsGroupIntervalMs,
    repeatIntervalMs: settings.alertsRepeatIntervalMs,
  };
}

interface Group {
  /** When the first alert of the group fired. */
  readonly firstMs: number;
  readonly hasOldKey: boolean;
  toldMs: number | undefined;
  /** Fingerprints of the alerts that receivers take for firing. */
  open: ReadonlySet<string>;
  /**
   * Fingerprints of the alerts that the last message resolved. If it does not arrive, they are still open at receivers.
   */
  closing: ReadonlySet<string>;
  /** Whether it is unknown if the message about the `open` alerts arrived. */
  isUnsure: boolean;
}

interface Due {
  readonly nowMs: number;
  readonly settings: NotifierSettings;
  readonly muted: ReadonlyMap<string, Muted>;
}

const NONE: ReadonlySet<string> = new Set();

/**
 * Decides when to notify people of alerts. The alerts of a rule share a message. The first message is sent
 * `groupWaitMs` after the first alert, a message with changes at least `groupIntervalMs` after the one before, and a
 * reminder of alerts that still fire after `repeatIntervalMs`. An alert that was sent as firing is always sent as
 * resolved in the end, also when it has been silenced or its rule removed meanwhile.
 */
export class Notifier {
  readonly #nodeId: string | undefined;
  readonly #isArriving: (key: string) => boolean;
  readonly #groups = new Map<string, Group>();

  /**
   * @param options.nodeId the node that the alerts are about; undefined for those of the cluster
   * @param options.isArriving whether a message about the group still waits to be delivered
   */
  constructor({
    nodeId,
    isArriving = () => false,
  }: {
    readonly nodeId?: string | undefined;
    readonly isArriving?: (key: string) => boolean;
  } = {}) {
    this.#nodeId = nodeId;
    this.#isArriving = isArriving;
  }

  get memory(): ToldGroups {
    const told: ToldGroup[] = [];
    const telling: ToldGroup[] = [];
    for (const [key, { toldMs, firstMs, open, closing, hasOldKey, isUnsure }] of this.#groups) {
      const isOnTheWay = isUnsure || this.#isArriving(key);
      const firing = isOnTheWay ? [...open, ...closing] : [...open];
      if (firing.length === 0) continue;
      const group = { key, toldMs: toldMs ?? firstMs, firing, ...(!hasOldKey && { isKeyNamed: true }) };
      (isOnTheWay ? telling : told).push(group);
    }
    return { told, telling };
  }

  /** Continues for another notifier, without repeating its messages. */
  load({ told, telling }: ToldGroups): void {
    this.#groups.clear();
    const add = ({ key, toldMs, firing, isKeyNamed }: ToldGroup, isUnsure: boolean) =>
      this.#groups.set(key, {
        firstMs: toldMs,
        toldMs: isUnsure ? undefined : toldMs,
        open: new Set(firing),
        closing: NONE,
        hasOldKey: isKeyNamed !== true,
        isUnsure,
      });
    for (const group of told) add(group, false);
    for (const group of telling) add(group, true);
  }

  /**
   * The messages that are due. They count as sent.
   * @param nowMs wall clock
   */
  due(
    nowMs: number,
    alerts: readonly Alert[],
    { silences, settings }: { readonly silences: readonly Silence[]; readonly settings: NotifierSettings },
  ): readonly Notification[] {
    const muted = mutedAlerts(alerts, silences, nowMs);
    const byKey = new Map<string, Alert[]>();
    for (const alert of alerts) {
      const key = this.#keyOf(alert);
      const group = byKey.get(key);
      if (group === undefined) byKey.set(key, [alert]);
      else group.push(alert);
    }
    const due: Notification[] = [];
    for (const key of new Set([...byKey.keys(), ...this.#groups.keys()])) {
      const notification = this.#dueOf(key, byKey.get(key) ?? [], { nowMs, settings, muted });
      if (notification !== undefined) due.push(notification);
    }
    return due;
  }

  #dueOf(key: string, alerts: readonly Alert[], { nowMs, settings, muted }: Due): Notification | undefined {
    const firing = alerts.filter(each => each.state === 'firing');
    const told = firing.filter(each => !muted.has(each.fingerprint));
    const group = this.#groupOf(key, told.length > 0, nowMs);
    if (group === undefined) return undefined;
    const resolved = resolvedOf(group, alerts, { labels: labelsOf(key), nowMs });
    // A message with only resolved alerts closes the incident: not while silenced alerts of the group still fire.
    if (told.length === 0 && (resolved.length === 0 || firing.length > 0)) return undefined;
    const isNews =
      group.isUnsure || resolved.length > 0 || told.some(({ fingerprint }) => !group.open.has(fingerprint));
    if (!isDue(group, { nowMs, settings, isNews })) return undefined;
    const before = group.open;
    group.toldMs = nowMs;
    group.isUnsure = false;
    // Alerts that were sent and then silenced stay open at receivers.
    group.open = new Set(
      firing.map(each => each.fingerprint).filter(each => !muted.has(each) || before.has(each)),
    );
    group.closing = new Set(resolved.map(each => each.fingerprint));
    const { hasOldKey } = group;
    return { groupKey: key, groupLabels: labelsOf(key), alerts: [...told, ...resolved], hasOldKey };
  }

  /** The group with this key: the current one, or a new one if an alert fires. */
  #groupOf(key: string, hasSomething: boolean, nowMs: number): Group | undefined {
    const group = this.#groups.get(key);
    if (group !== undefined && group.open.size > 0) return group;
    const isWaiting = group !== undefined && group.toldMs === undefined;
    if (isWaiting && hasSomething) return group;
    if (!hasSomething) {
      if (!this.#isArriving(key)) this.#groups.delete(key);
      return undefined;
    }
    const closing = group?.closing ?? NONE;
    const begun = {
      firstMs: nowMs,
      toldMs: undefined,
      open: NONE,
      closing,
      hasOldKey: false,
      isUnsure: false,
    };
    this.#groups.set(key, begun);
    return begun;
  }

  #keyOf({ labels }: Alert): string {
    const node = this.#nodeId === undefined ? '' : `, broker="${this.#nodeId}"`;
    return `{}:{alertname="${labels['alertname']}", severity="${labels['severity']}"${node}}`;
  }
}

/** Reads the labels out of a group's key. */
function labelsOf(key: string): Labels {
  return Object.fromEntries(Array.from(key.matchAll(/(\w+)="([^"]*)"/g), ([, name, value]) => [name, value]));
}

/** The alerts that receivers take for firing, and that do not fire any more. */
function resolvedOf(
  { open, toldMs }: Group,
  alerts: readonly Alert[],
  { labels, nowMs }: { readonly labels: Labels; readonly nowMs: number },
): readonly Alert[] {
  const known = new Map(alerts.map(each => [each.fingerprint, each]));
  const resolved: Alert[] = [];
  for (const fingerprint of open) {
    const alert = known.get(fingerprint);
    if (alert?.state === 'firing') continue;
    if (alert === undefined)
      resolved.push(forgottenAlert(fingerprint, labels, { sinceMs: toldMs ?? nowMs, nowMs }));
    // The problem may be back already, and the alert pending.
    else resolved.push({ ...alert, state: 'resolved', resolvedMs: alert.resolvedMs ?? nowMs });
  }
  return resolved;
}

/** Stands for an alert that did not fit into the stored state: only its fingerprint was kept. */
function forgottenAlert(
  fingerprint: string,
  labels: Labels,
  { nowMs, sinceMs }: { readonly nowMs: number; readonly sinceMs: number },
): Alert {
  return {
    fingerprint,
    labels,
    annotations: { summary: `${labels['alertname']} is over.`, command: 'odradek alert list' },
    state: 'resolved',
    sinceMs,
    foundMs: nowMs,
    resolvedMs: nowMs,
    value: 0,
    causes: [],
  };
}

function isDue(
  { firstMs, toldMs }: Group,
  {
    nowMs,
    settings,
    isNews,
  }: { readonly nowMs: number; readonly settings: NotifierSettings; readonly isNews: boolean },
): boolean {
  if (toldMs === undefined) return hasPassed(settings.groupWaitMs, { nowMs, sinceMs: firstMs });
  const intervalMs = isNews ? settings.groupIntervalMs : settings.repeatIntervalMs;
  return hasPassed(intervalMs, { nowMs, sinceMs: toldMs });
}

/** Alerts that are expected while a broker is down. OfflinePartitions is not among them: clients are affected. */
const INHIBITED_BY_BROKERS: ReadonlySet<string> = new Set([
  'UnderMinIsr',
  'UnderReplicatedPartitions',
  'QuorumVoterLagging',
]);
/** While all brokers are down, these are the only alerts that are sent. */
const NOT_INHIBITED_BY_ALL_DOWN: ReadonlySet<string> = new Set(['BrokersDown', 'NoActiveController']);

/** The alerts that nobody is notified of, by fingerprint, and why. */
export function mutedAlerts(
  alerts: readonly Alert[],
  silences: readonly Silence[],
  nowMs: number,
): ReadonlyMap<string, Muted> {
  const firing = alerts.filter(each => each.state === 'firing');
  const down = new Set(
    firing.filter(each => alertName(each) === 'BrokerDown').map(each => Number(each.labels['broker'])),
  );
  const areAllDown = firing.some(each => alertName(each) === 'BrokersDown');
  const muted = new Map<string, Muted>();
  for (const alert of alerts) {
    const { fingerprint, causes } = alert;
    const name = alertName(alert);
    const isExplained =
      INHIBITED_BY_BROKERS.has(name) && causes.length > 0 && causes.every(broker => down.has(broker));
    if (silenceOf(alert, silences, nowMs) !== undefined) muted.set(fingerprint, 'silenced');
    else if (isExplained || (areAllDown && !NOT_INHIBITED_BY_ALL_DOWN.has(name)))
      muted.set(fingerprint, 'inhibited');
  }
  return muted;
}
