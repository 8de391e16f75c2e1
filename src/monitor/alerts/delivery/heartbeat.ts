import type { Clock } from '../../../model/ports.ts';
import type { BrokerSettings } from '../../../settings/broker_settings.ts';
import type { HealthStatus } from '../../judge_cluster.ts';
import { type Alert, fingerprintOf } from '../alert.ts';
import type { SinkView } from '../rules/node_rules.ts';
import type { AlertTransport } from './alert_transport.ts';
import { webhookBody } from './messages.ts';
import { placeOf } from './place.ts';

interface HeartbeatOptions {
  readonly clock: Clock;
  readonly transport: AlertTransport;
  readonly settings: BrokerSettings;
  readonly health: () => { readonly status: HealthStatus; readonly clusterId: string };
}

interface Receiver {
  readonly url: string;
  readonly name: string;
  /** Monotonic; Infinity while a message is on its way. */
  dueMs: number;
  failure: string | undefined;
}

const RETRY_MS = 5_000;

/**
 * Sends the alert Watchdog at regular times, for a service that pages when the messages stop. Nothing is queued: a late
 * heartbeat would vouch for a cluster that may be gone.
 */
export class Heartbeat {
  readonly #options: HeartbeatOptions;
  readonly #receivers: readonly Receiver[];
  readonly #sinceMs: number;

  constructor(options: HeartbeatOptions) {
    this.#options = options;
    this.#sinceMs = options.clock.nowMs();
    this.#receivers = options.settings.alertsHeartbeatUrls.map(url => ({
      url,
      name: `heartbeat ${placeOf(url)}`,
      dueMs: -Infinity,
      failure: undefined,
    }));
  }

  get sinks(): readonly SinkView[] {
    return this.#receivers;
  }

  sendIfDue(): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (const receiver of this.#receivers) if (nowMs >= receiver.dueMs) void this.#send(receiver, nowMs);
  }

  async #send(receiver: Receiver, nowMs: number): Promise<void> {
    const { settings, transport } = this.#options;
    const intervalMs = settings.alertsHeartbeatIntervalMs;
    receiver.dueMs = Infinity;
    const failure = await transport.post({ url: receiver.url, body: this.#body() });
    receiver.failure = failure?.message;
    receiver.dueMs = nowMs + (failure === undefined ? intervalMs : Math.min(intervalMs, RETRY_MS));
  }

  #body(): unknown {
    const { clock, health, settings } = this.#options;
    const { clusterId, status } = health();
    const nowMs = clock.nowMs();
    const groupLabels = { alertname: 'Watchdog', severity: 'info' };
    const labels = { ...groupLabels, broker: String(settings.nodeId) };
    const alert: Alert = {
      fingerprint: fingerprintOf(labels),
      labels,
      annotations: {
        summary: `Node ${settings.nodeId} runs and has an active controller. The cluster's health is ${status}.`,
        command: 'odradek cluster health',
        health: status,
      },
      state: 'firing',
      sinceMs: this.#sinceMs,
      foundMs: nowMs,
      resolvedMs: undefined,
      value: 1,
      causes: [],
    };
    return webhookBody(
      { groupKey: '{}:{alertname="Watchdog"}', groupLabels, alerts: [alert], hasOldKey: false },
      { clusterId, externalUrl: settings.alertsExternalUrl ?? '', nowMs },
    );
  }
}
