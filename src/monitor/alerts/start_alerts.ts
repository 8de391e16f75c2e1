import type { BrokerParts } from '../../broker/broker_parts.ts';
import type { Clock, Logger, Timer } from '../../model/ports.ts';
import { AlertPipeline } from './alert_pipeline.ts';
import type { AlertTransport } from './delivery/alert_transport.ts';
import { notifierSettings } from './delivery/notifier.ts';
import { Sinks } from './delivery/sinks.ts';
import { NO_ACTIVE_CONTROLLER } from './rules/node_rules.ts';
import { evaluate } from './rules/rule.ts';
import { AlertStore } from './state/alert_store.ts';
import type { AlertMemory } from './state/stored_state.ts';

interface StartAlertsOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly transport: AlertTransport;
  /** Undefined until the node has opened its metadata log and knows its cluster. */
  readonly startingParts: () => BrokerParts | undefined;
}

const INTERVAL_MS = 1_000;

/**
 * Raises NoActiveController while a start waits for the quorum, as when only one machine returns after a power cut.
 * The other rules need a node that has started. Its alerts continue from the state that {@link stop} returns.
 */
export class StartAlerts {
  readonly #options: StartAlertsOptions;
  #timer: Timer | undefined;
  #sinks: Sinks | undefined;
  #pipeline: AlertPipeline | undefined;

  constructor(options: StartAlertsOptions) {
    this.#options = options;
  }

  start(): void {
    this.#timer = this.#options.clock.startTimer(INTERVAL_MS, () => {
      this.start();
      const parts = this.#options.startingParts();
      if (parts?.state === 'starting') this.#evaluate(parts);
    });
  }

  #evaluate({ channel, clusterId, metadata, node, nodeId, quorum }: BrokerParts): void {
    const settings = node.current;
    this.#sinks ??= new Sinks({ ...this.#options, settings, clusterId: () => clusterId });
    this.#pipeline ??= new AlertPipeline({
      source: `node ${nodeId}`,
      nodeId: String(nodeId),
      sinks: () => this.#sinks!,
    });
    const leaderId = quorum.hasLiveLeader ? quorum.leaderAndEpoch.leaderId : undefined;
    this.#pipeline.readClock(this.#options.clock);
    this.#pipeline.step(
      this.#options.clock.nowMs(),
      evaluate([NO_ACTIVE_CONTROLLER], { leaderId, nodeId }, settings),
      {
        silences: new AlertStore({ image: () => metadata.image, channel }).silences,
        settings: notifierSettings(settings),
      },
    );
  }

  stop(): AlertMemory | undefined {
    const memory = this.#pipeline?.memory;
    this.#timer?.cancel();
    this.#sinks?.close();
    return memory;
  }
}
