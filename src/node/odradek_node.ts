import type { Hono } from 'hono';
import { Broker } from '../broker/broker.ts';
import type { BrokerOptions, BrokerPorts } from '../broker/broker_options.ts';
import type { HttpServices } from '../console/console_services.ts';
import type { ApiHandler } from '../handlers/api_handler.ts';
import { type Failure, failed } from '../model/failure.ts';
import type { RecentHistogram } from '../model/recent_histogram.ts';
import type { TlsSettings } from '../model/security.ts';
import type { AlertTransport } from '../monitor/alerts/delivery/alert_transport.ts';
import { UserRulesFile } from '../monitor/alerts/user_rules/user_rules_file.ts';
import type { SecuredListener } from '../monitor/alerts/views/certificate_views.ts';
import type { MetricFamily } from '../monitor/metric.ts';
import { Monitor } from '../monitor/monitor.ts';
import type { ProcessFacts } from '../monitor/process_facts.ts';
import type { NodeSource } from '../monitor/scrape_source.ts';
import { LoginTokens } from '../security/oauth/login_tokens.ts';
import type { HttpAddress, HttpService } from '../settings/address.ts';
import type { Configuration } from '../settings/configuration.ts';
import { registryTls } from '../settings/registry_tls.ts';
import { listenerTls } from '../settings/tls_settings.ts';
import { API_TABLE, FEATURES } from './features/all_features.ts';
import type { RunningFeature } from './features/feature.ts';

/** The open HTTP listeners of a node. */
export interface HttpListeners {
  readonly addresses: readonly HttpAddress[];
  /** The certificate of https:// addresses. */
  readonly tls: SecuredListener['tls'] | undefined;
  close(): Promise<void>;
}

export type Listen = (
  loadApp: () => Promise<Hono>,
  tls: TlsSettings | undefined,
) => Promise<HttpListeners | Failure>;

/** Everything in which the hosts of a node differ: `odradek serve`, the simulator and `odradek/testing`. */
export interface NodePorts extends Omit<BrokerPorts, 'tokens'> {
  readonly facts: ProcessFacts;
  /** The durations of the disk's fsyncs in microseconds, if it measures them. */
  readonly syncTimes?: RecentHistogram;
  readonly alertTransport: AlertTransport;
  /** Opens sockets for the HTTP routes. Without it, only {@link OdradekNode.httpApp} reaches them. */
  readonly listenHttp?: Listen;
  /** Likewise for `schema.registry.listeners` and {@link OdradekNode.registryApp}. */
  readonly listenRegistry?: Listen;
}

export interface NodeOptions extends Omit<BrokerOptions, 'handlers' | 'ports'> {
  readonly ports: NodePorts;
  /** Replaces the API table, for hosts that watch requests or inject faults into them. */
  readonly handlers?: readonly ApiHandler[];
}

/**
 * A whole node: the broker with all features, the monitor with its alerts, and the HTTP routes. Every host runs this
 * class, and nothing else puts these parts together.
 *
 * HTTP starts first and stops last, so that probes learn why a node is not ready.
 */
export class OdradekNode {
  readonly broker: Broker;
  readonly monitor: Monitor;
  readonly #configuration: Configuration;
  readonly #ports: NodePorts & BrokerPorts;
  readonly #rulesFile: UserRulesFile;
  /** Aborted when the broker has stopped, which ends the streams of HTTP routes. */
  readonly #ending = new AbortController();
  #features: readonly RunningFeature[] = [];
  #http: HttpListeners | undefined;
  #app: Promise<Hono> | undefined;
  #registryHttp: HttpListeners | undefined;
  /** The settings with which the registry's listeners were opened. */
  #registryTls: TlsSettings | undefined;
  #registryApp: Promise<Hono> | undefined;
  #started: Promise<Failure | undefined> | undefined;
  #stopped: Promise<void> | undefined;

  constructor({ handlers = API_TABLE, ports, ...options }: NodeOptions) {
    const { alertTransport, clock, disk, facts, loggers, random, syncTimes, web } = ports;
    const logger = loggers.of('monitor');
    this.#configuration = options.configuration;
    this.#ports = { ...ports, ...(web !== undefined && { tokens: new LoginTokens({ clock, web }) }) };
    const httpAddresses = (service: HttpService) =>
      service === 'console' ? this.httpAddresses : this.registryAddresses;
    this.broker = new Broker(
      { httpAddresses, ...options, handlers, ports: this.#ports },
      (context, parts) => {
        const started = FEATURES.start(context, parts);
        this.#features = started.features;
        return started;
      },
    );
    this.#rulesFile = new UserRulesFile({ disk, clock, logger });
    this.monitor = new Monitor({
      clock: this.broker.clock,
      random,
      logger,
      facts,
      syncTimes,
      transport: alertTransport,
      rulesFile: this.#rulesFile,
      waitsFor: () => this.broker.waitsFor,
      startingParts: () => (this.broker.clusterId === '' ? undefined : this.broker.parts),
      featureMetrics: source => this.#featureMetrics(source),
    });
  }

  *#featureMetrics(source: NodeSource): Iterable<MetricFamily> {
    for (const feature of this.#features) yield* feature.metrics?.(source) ?? [];
  }

  get httpAddresses(): readonly HttpAddress[] {
    return this.#http?.addresses ?? [];
  }

  /** The HTTP routes. They are loaded at the first call, because most starts don't need them at once. */
  httpApp(): Promise<Hono> {
    this.#app ??= import('../console/http_app.ts').then(({ createHttpApp }) =>
      createHttpApp(this.httpServices),
    );
    return this.#app;
  }

  get registryAddresses(): readonly HttpAddress[] {
    return this.#registryHttp?.addresses ?? [];
  }

  /** The routes of the schema registry. */
  registryApp(): Promise<Hono> {
    this.#registryApp ??= import('../console/registry/registry_app.ts').then(({ createRegistryApp }) =>
      createRegistryApp({ ...this.httpServices, tls: this.#registryTls }),
    );
    return this.#registryApp;
  }

  /** The services that the HTTP routes use. */
  get httpServices(): HttpServices {
    return {
      monitor: this.monitor,
      ports: {
        ...this.#ports,
        clock: this.broker.clock,
        logger: this.#ports.loggers.of('console').with({ part: 'console' }),
      },
      settings: () => this.#configuration.settings,
      httpAddresses: () => this.httpAddresses,
      tls: this.#httpTls,
      ending: this.#ending.signal,
    };
  }

  get #httpTls(): TlsSettings {
    // As on SASL_SSL listeners, only a setting for this listener asks browsers for certificates.
    return listenerTls(this.#configuration.properties, { name: 'http', securityProtocol: 'SASL_SSL' });
  }

  /**
   * Starts the node. Resolves when it serves clients; {@link stop} ends the wait at any time.
   * @returns why the node can't start. The host then calls {@link stop}
   */
  start(): Promise<Failure | undefined> {
    this.#started ??= this.#start();
    return this.#started;
  }

  async #start(): Promise<Failure | undefined> {
    // A stopped broker refuses to start, and nothing would stop the other parts again.
    if (this.#stopped !== undefined) return await this.broker.start();
    const problem = this.#rulesFile.open(this.#configuration.settings.alertsRulesFile);
    if (problem !== undefined) return problem;
    this.monitor.start();
    if (this.#ports.listenHttp !== undefined) {
      const http = await this.#ports.listenHttp(() => this.httpApp(), this.#httpTls);
      if (failed(http)) return http;
      this.#http = http;
      if (http.tls !== undefined) this.monitor.watchHttp(http.tls);
    }
    this.#registryTls = registryTls(this.#httpTls, this.#configuration.settings);
    const registry = await this.#ports.listenRegistry?.(() => this.registryApp(), this.#registryTls);
    if (failed(registry)) return registry;
    this.#registryHttp = registry;
    const failure = await this.broker.start();
    if (failure === undefined) this.monitor.attach(() => this.broker.parts);
    return failure;
  }

  /** Stops the node cleanly: all acknowledged records are on disk afterwards. May be called twice. */
  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  async #stop(): Promise<void> {
    await this.broker.stop();
    await this.#started;
    this.monitor.stop();
    this.#ending.abort();
    await Promise.all([this.#http?.close(), this.#registryHttp?.close()]);
  }
}
