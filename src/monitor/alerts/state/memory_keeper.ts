import { failed } from '../../../model/failure.ts';
import type { Clock, Logger } from '../../../model/ports.ts';
import type { AlertStore } from './alert_store.ts';
import type { AlertMemory } from './stored_state.ts';

interface MemoryKeeperOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly store: AlertStore;
  /** The node that the alerts are about; undefined for those of the cluster. */
  readonly nodeId?: string;
}

/** The parts of a state whose changes are written. */
type Outline = Readonly<Record<'told' | 'alerts' | 'summaries', string>>;

/** States of alerts that nobody was notified of are not written more often. */
const SAVE_INTERVAL_MS = 5_000;
/** The same for the texts of firing alerts, whose figures may change at every evaluation. */
const SUMMARY_INTERVAL_MS = 60_000;

/** Stores the state of alerts for the next controller, or for the next process of the node, and for other nodes to show. */
export class MemoryKeeper {
  readonly #options: MemoryKeeperOptions;
  #isSaving = false;
  #savedMs = Number.NEGATIVE_INFINITY;
  /** The state that was written last, to write only changes. */
  #saved = { told: '', alerts: '', summaries: '', text: '' };
  #hasWarned = false;

  constructor(options: MemoryKeeperOptions) {
    this.#options = options;
  }

  get memory(): AlertMemory | undefined {
    return this.#options.store.memory(this.#options.nodeId);
  }

  /**
   * Writes changes; notifications at once, so that the next process neither repeats them nor forgets to resolve them.
   */
  async save(memory: AlertMemory): Promise<void> {
    const { clock, logger, nodeId, store } = this.#options;
    const { alerts, told, telling } = memory;
    // The next process of a node finds pending alerts again by itself, and other nodes do not show them.
    const kept = nodeId === undefined ? alerts : alerts.filter(({ state }) => state !== 'pending');
    const states = kept.map(({ fingerprint, state, sinceMs }) => [fingerprint, state, sinceMs]);
    const firing = alerts.filter(({ state }) => state === 'firing');
    const now = {
      told: JSON.stringify([told, telling]),
      alerts: JSON.stringify(states),
      summaries: JSON.stringify(firing.map(({ annotations }) => annotations['summary'])),
    };
    const nowMs = clock.monotonicMs();
    const intervalMs = this.#intervalFor(now);
    if (this.#isSaving || intervalMs === undefined || nowMs - this.#savedMs < intervalMs) return;
    const isEmpty = alerts.length + told.length + telling.length === 0;
    // A node's state is written even if it is empty: that tells the next process that no earlier release ran here.
    if (isEmpty && nodeId === undefined && this.memory === undefined) return;
    this.#isSaving = true;
    this.#savedMs = nowMs;
    const text = await store.saveMemory(memory, nodeId);
    this.#isSaving = false;
    if (!failed(text)) this.#saved = { ...now, text };
    else if (!this.#hasWarned)
      logger.warn('The state of alerts was not stored: notifications may be repeated', {
        error: text.message,
      });
    this.#hasWarned = failed(text);
  }

  /** The time that must have passed since the last write; undefined if there is nothing to write. */
  #intervalFor({ alerts, summaries, told }: Outline): number | undefined {
    const { nodeId, store } = this.#options;
    if (told !== this.#saved.told) return 0;
    // A request that has timed out, or that an earlier process sent, can reach the controller after a later request.
    if (alerts !== this.#saved.alerts || store.hasOtherMemory(this.#saved.text, nodeId))
      return SAVE_INTERVAL_MS;
    return summaries === this.#saved.summaries ? undefined : SUMMARY_INTERVAL_MS;
  }
}
