import type { Clock } from '../../model/ports.ts';
import type { Alert, Evaluation } from './alert.ts';
import { AlertEngine } from './alert_engine.ts';
import { mutedAlerts, Notifier, type NotifierSettings } from './delivery/notifier.ts';
import type { Silence } from './delivery/silences.ts';
import type { Sinks } from './delivery/sinks.ts';
import type { AlertMemory } from './state/stored_state.ts';

/** A smaller change of the wall clock between two steps is drift. */
const MIN_JUMP_MS = 1_000;

export interface PipelineOptions {
  /** Tells the sinks whose alerts they get: `cluster`, or a node. */
  readonly source: string;
  /** The node that the alerts are about; undefined for those of the cluster. */
  readonly nodeId?: string;
  readonly sinks: () => Sinks;
}

/** Turns the findings of rules into notifications: one pipeline for the cluster's rules, one for each node's. */
export class AlertPipeline {
  readonly #options: PipelineOptions;
  readonly #engine = new AlertEngine();
  readonly #notifier: Notifier;
  /** The wall clock minus the monotonic one, at the last step. */
  #originMs: number | undefined;

  constructor(options: PipelineOptions) {
    this.#options = options;
    const { nodeId, sinks } = options;
    this.#notifier = new Notifier({ nodeId, isArriving: key => sinks().isWaitingFor(key) });
  }

  get alerts(): readonly Alert[] {
    return this.#engine.alerts;
  }

  /** The state that the next controller, or the next process of the node, loads. */
  get memory(): AlertMemory {
    const sinks = this.#options.sinks().names;
    return { alerts: this.#engine.alerts, ...this.#notifier.memory, sinks };
  }

  load(memory: AlertMemory): void {
    this.#engine.load(memory.alerts);
    this.#notifier.load(memory);
    const groups = [...memory.told, ...memory.telling].map(({ key }) => key);
    this.#options.sinks().takeOver(groups, memory.sinks ?? []);
  }

  /** To be called before each {@link step}, so that a jump of the wall clock fires no pending alert. */
  readClock(clock: Pick<Clock, 'nowMs' | 'monotonicMs'>): void {
    const originMs = clock.nowMs() - clock.monotonicMs();
    const jumpMs = Math.round(originMs - (this.#originMs ?? originMs));
    this.#originMs = originMs;
    if (Math.abs(jumpMs) >= MIN_JUMP_MS) this.#engine.shift(jumpMs);
  }

  /** @param nowMs wall clock */
  step(
    nowMs: number,
    evaluations: readonly Evaluation[],
    { silences, settings }: { readonly silences: readonly Silence[]; readonly settings: NotifierSettings },
  ): void {
    const { source } = this.#options;
    const sinks = this.#options.sinks();
    this.#engine.step(nowMs, evaluations);
    const { alerts } = this.#engine;
    for (const notification of this.#notifier.due(nowMs, alerts, { silences, settings }))
      sinks.notify(notification);
    const muted = mutedAlerts(alerts, silences, nowMs);
    const told = alerts.filter(each => each.state !== 'pending' && !muted.has(each.fingerprint));
    sinks.tellAlertmanagers(source, told);
  }
}
