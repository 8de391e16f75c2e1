import type { Failure } from '../../../model/failure.ts';
import type { Clock, Logger } from '../../../model/ports.ts';
import type { BrokerSettings } from '../../../settings/broker_settings.ts';
import type { Alert } from '../alert.ts';
import { type AlertTransport, NotTaken } from './alert_transport.ts';
import {
  alertmanagerBody,
  type MessageContext,
  mailOf,
  pagerdutyBody,
  sentenceOf,
  slackBody,
  webhookBody,
} from './messages.ts';
import type { Notification } from './notifier.ts';
import { placeOf } from './place.ts';
import { Sink, type SinkStatus } from './sink.ts';

interface SinksOptions {
  readonly settings: BrokerSettings;
  readonly transport: AlertTransport;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly clusterId: () => string;
}

/** A sink with the function that sends it a notification in its format. */
interface Receiver {
  readonly sink: Sink;
  readonly send: (notification: Notification, context: MessageContext) => Promise<Failure | undefined>;
}

const PAGERDUTY = 'pagerduty';
/** Splitting a message for Alertmanager ends after this many parts: enough to isolate one refused alert among 1,000. */
const MOST_PARTS = 40;
/** Alertmanager resolves alerts that are not repeated. */
const ALERTMANAGER_INTERVAL_MS = 60_000;

/** All receivers of alerts: webhooks, Slack, PagerDuty, mail and Alertmanagers. */
export class Sinks {
  readonly #options: SinksOptions;
  readonly #receivers: readonly Receiver[];
  readonly #alertmanagers: readonly { readonly sink: Sink; readonly url: string }[];
  /** The last states of alerts that were sent to the Alertmanagers, by source. */
  readonly #toldAlertmanagers = new Map<string, { readonly states: string; readonly atMs: number }>();

  constructor(options: SinksOptions) {
    this.#options = options;
    const names = new SinkNames();
    this.#receivers = receiversOf(options, names);
    this.#alertmanagers = options.settings.alertsAlertmanagerUrls.map(url => ({
      url: `${url.replace(/\/+$/, '')}/api/v2/alerts`,
      sink: new Sink({ ...options, name: names.take(`alertmanager ${placeOf(url)}`) }),
    }));
  }

  get statuses(): readonly SinkStatus[] {
    return [...this.#receivers, ...this.#alertmanagers].map(({ sink }) => sink.status);
  }

  /** Whether a message about the group still waits for a receiver that works. */
  isWaitingFor(groupKey: string): boolean {
    return this.#receivers.some(({ sink }) => sink.isWaitingFor(groupKey));
  }

  /** Drops the waiting messages with these keys. */
  forget(keys: readonly string[]): void {
    for (const { sink } of [...this.#receivers, ...this.#alertmanagers])
      for (const key of keys) sink.forget(key);
  }

  notify(notification: Notification): void {
    const { settings, logger } = this.#options;
    if (settings.alertsLogEnable) {
      for (const alert of notification.alerts) {
        const level = alert.state === 'resolved' ? 'info' : 'warn';
        logger[level](`Alert ${alert.state}`, { ...alert.labels, text: sentenceOf(alert) });
      }
    }
    for (const { sink, send } of this.#receivers)
      sink.send(notification.groupKey, () => send(notification, this.#context()));
  }

  /**
   * Resolves the incidents that an earlier release opened at PagerDuty for a node's alerts. It kept no record of them,
   * so all that it can have opened are resolved. PagerDuty ignores keys that it does not know.
   */
  closeOldIncidents(notifications: readonly Notification[]): void {
    const pagerduty = this.#receivers.find(({ sink }) => sink.name === PAGERDUTY);
    for (const notification of notifications)
      pagerduty?.sink.send(notification.groupKey, () => pagerduty.send(notification, this.#context()));
  }

  /** The sinks that get notifications by group, for {@link takeOver}. */
  get names(): readonly string[] {
    return this.#receivers.map(({ sink }) => sink.name);
  }

  /**
   * Another node, or this one with other settings, has sent notifications of these groups to the sinks `names`. Warns
   * when this node lacks some of them, since it can't resolve the alerts there.
   */
  takeOver(groups: readonly string[], names: readonly string[]): void {
    const missing = names.filter(name => !this.names.includes(name));
    if (groups.length === 0 || missing.length === 0) return;
    this.#options.logger.warn(
      'Alerts were sent to receivers that this node does not have: resolve them there by hand, or give all nodes the same alerts.* settings',
      { places: missing, groups },
    );
  }

  /**
   * Sends all firing and resolved alerts of a source to the Alertmanagers: when one changes, and once a minute.
   * @param source the cluster or a node; each source has its own alerts
   */
  tellAlertmanagers(source: string, alerts: readonly Alert[]): void {
    if (this.#alertmanagers.length === 0) return;
    const nowMs = this.#options.clock.monotonicMs();
    const told = this.#toldAlertmanagers.get(source);
    const states = alerts.map(({ fingerprint, state }) => `${fingerprint}:${state}`).join();
    if (alerts.length === 0 && (told === undefined || told.states === '')) return;
    if (told?.states === states && nowMs - told.atMs < ALERTMANAGER_INTERVAL_MS) return;
    this.#toldAlertmanagers.set(source, { states, atMs: nowMs });
    if (alerts.length === 0) return;
    const { transport } = this.#options;
    for (const { sink, url } of this.#alertmanagers)
      sink.send(source, () =>
        inParts(alerts, some => transport.post({ url, body: alertmanagerBody(some, this.#context()) })),
      );
  }

  close(): void {
    for (const { sink } of [...this.#receivers, ...this.#alertmanagers]) sink.close();
  }

  #context(): MessageContext {
    const { settings, clock, clusterId } = this.#options;
    return {
      externalUrl: settings.alertsExternalUrl ?? '',
      clusterId: clusterId(),
      nowMs: clock.nowMs(),
    };
  }
}

function receiversOf(options: SinksOptions, names: SinkNames): Receiver[] {
  const { settings, transport } = options;
  const receivers: Receiver[] = [];
  const add = (name: string, send: Receiver['send']) =>
    receivers.push({ sink: new Sink({ ...options, name: names.take(name) }), send });
  for (const url of settings.alertsWebhookUrls) {
    add(`webhook ${placeOf(url)}`, (notification, context) =>
      shortened(notification, most =>
        transport.post({ url, body: webhookBody(notification, context, most) }),
      ),
    );
  }
  const { alertsSlackUrl: slackUrl, alertsPagerdutyRoutingKey: routingKey } = settings;
  if (slackUrl !== undefined) {
    add('slack', (notification, context) =>
      shortened(notification, most =>
        transport.post({ url: slackUrl, body: slackBody(notification, context, most) }),
      ),
    );
  }
  if (routingKey !== undefined) {
    const url = settings.alertsPagerdutyUrl;
    add(PAGERDUTY, (notification, context) =>
      shortened(notification, most =>
        transport.post({ url, body: pagerdutyBody(notification, routingKey, context, most) }),
      ),
    );
  }
  const { alertsSmtpUrl: serverUrl, alertsSmtpFrom: from, alertsSmtpTo: to } = settings;
  if (serverUrl !== undefined && to.length > 0) {
    add(`mail ${to.join(', ')}`, (notification, context) =>
      transport.mail(mailOf(notification, context), { serverUrl, from, to }),
    );
  }
  return receivers;
}

/**
 * Sends a message again with fewer alerts for as long as the receiver finds it too large; the last one has a single
 * alert.
 */
async function shortened(
  { alerts }: Notification,
  send: (most: number) => Promise<Failure | undefined>,
): Promise<Failure | undefined> {
  for (let most = alerts.length; ; most = Math.ceil(most / 4)) {
    const failure = await send(most);
    const isTooLarge = failure instanceof NotTaken && failure.isTooLarge;
    if (!isTooLarge || most <= 1) return failure;
  }
}

/**
 * Sends all alerts. When the receiver refuses a message for its size or for one of its alerts, each half is sent by
 * itself.
 * @returns why some alerts did not arrive
 */
async function inParts(
  alerts: readonly Alert[],
  send: (some: readonly Alert[]) => Promise<Failure | undefined>,
): Promise<Failure | undefined> {
  const parts = [alerts];
  let failure: Failure | undefined;
  let tooLarge: Failure | undefined;
  for (let sent = 0; sent < MOST_PARTS && parts.length > 0; sent++) {
    const part = parts.shift()!;
    const refusal = await send(part);
    if (refusal instanceof NotTaken && refusal.isTooLarge && part.length > 1) {
      tooLarge = refusal;
      const half = Math.ceil(part.length / 2);
      parts.push(part.slice(0, half), part.slice(half));
    } else failure = refusal ?? failure;
  }
  return parts.length > 0 ? (failure ?? tooLarge) : failure;
}

/** Gives each sink a name of its own that has no secrets of its address. */
class SinkNames {
  readonly #taken = new Set<string>();

  take(name: string): string {
    let free = name;
    for (let number = 2; this.#taken.has(free); number++) free = `${name} (${number})`;
    this.#taken.add(free);
    return free;
  }
}
