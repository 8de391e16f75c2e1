/* Three nodes, with the real Prometheus that scrapes them and the real Alertmanager that they tell their alerts. */
import type { ChildProcess } from 'node:child_process';
import { createWriteStream, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Command, end, start } from '../../harness/children.ts';
import { Cluster } from '../../harness/cluster.ts';
import { odradekEngine } from '../../harness/engines.ts';
import { freePorts } from '../../harness/free_ports.ts';
import { freePlaces, HOST, type Place } from '../../harness/place.ts';
import { until } from '../support/wait.ts';
import { RULES } from './rules.ts';

const NODES = 3;
const PATIENCE_MS = 10_000;
/** Labels that a scraper in Kubernetes adds. */
const KUBERNETES_LABELS = {
  namespace: 'kafka',
  strimzi_io_cluster: 'my-cluster',
  strimzi_io_name: 'my-cluster-kafka',
  container: 'kafka',
};

interface WatchedPlace extends Place {
  readonly httpPort: number;
}

export class WatchedCluster extends Cluster<WatchedPlace> {
  readonly prometheusUrl: string;
  readonly alertmanagerUrl: string;
  readonly #watchers: ChildProcess[] = [];

  private constructor(places: readonly WatchedPlace[], watcherPorts: readonly number[]) {
    const [prometheusUrl, alertmanagerUrl] = watcherPorts.map(port => `http://${HOST}:${port}`);
    super({
      folder: mkdtempSync(join(tmpdir(), 'odradek-watched-')),
      engine: odradekEngine(),
      places,
      settings: ({ httpPort }) => [
        'offsets.topic.num.partitions=4',
        'offsets.topic.replication.factor=3',
        'default.replication.factor=3',
        'min.insync.replicas=2',
        'group.initial.rebalance.delay.ms=0',
        `http.listeners=http://${HOST}:${httpPort}`,
        'metrics.poll.interval.ms=1000',
        'alerts.interval.ms=500',
        `alerts.alertmanager.urls=${alertmanagerUrl}`,
        'alert.broker.down.for.ms=1000',
        'alert.under.replicated.partitions.for.ms=1000',
      ],
    });
    this.prometheusUrl = prometheusUrl!;
    this.alertmanagerUrl = alertmanagerUrl!;
  }

  static async start(): Promise<WatchedCluster> {
    const cluster = new WatchedCluster(await freePlaces(NODES, 'httpPort'), await freePorts(2));
    cluster.#startAlertmanager();
    cluster.#startPrometheus();
    await cluster.start();
    return cluster;
  }

  /** Where a node serves HTTP. */
  httpUrl(index: number): string {
    return `http://${HOST}:${this.nodes[index]!.place.httpPort}`;
  }

  #startPrometheus(): void {
    const folder = this.#watcherFolder('prometheus');
    const targets = this.nodes.map(({ place }, index) => ({
      targets: [`${HOST}:${place.httpPort}`],
      labels: { ...KUBERNETES_LABELS, kubernetes_pod_name: `my-cluster-kafka-${index}` },
    }));
    const rules = {
      groups: [
        {
          name: 'strimzi',
          interval: '1s',
          rules: RULES.map(rule => ({ ...rule, labels: { severity: 'warning' } })),
        },
      ],
    };
    const rulesFile = join(folder, 'rules.yml');
    const config = {
      global: { scrape_interval: '1s', scrape_timeout: '1s', evaluation_interval: '1s' },
      rule_files: [rulesFile],
      scrape_configs: [{ job_name: 'kafka', static_configs: targets }],
    };
    // JSON is YAML.
    writeFileSync(rulesFile, JSON.stringify(rules));
    writeFileSync(join(folder, 'prometheus.yml'), JSON.stringify(config));
    this.#watch('prometheus', {
      file: 'prometheus',
      args: [
        `--config.file=${join(folder, 'prometheus.yml')}`,
        `--storage.tsdb.path=${join(folder, 'data')}`,
        `--web.listen-address=${new URL(this.prometheusUrl).host}`,
      ],
    });
  }

  #startAlertmanager(): void {
    const folder = this.#watcherFolder('alertmanager');
    const config = { route: { receiver: 'nobody' }, receivers: [{ name: 'nobody' }] };
    writeFileSync(join(folder, 'alertmanager.yml'), JSON.stringify(config));
    this.#watch('alertmanager', {
      file: 'prometheus-alertmanager',
      args: [
        `--config.file=${join(folder, 'alertmanager.yml')}`,
        `--storage.path=${join(folder, 'data')}`,
        `--web.listen-address=${new URL(this.alertmanagerUrl).host}`,
        '--cluster.listen-address=',
      ],
    });
  }

  #watcherFolder(name: string): string {
    const folder = join(this.folder, name);
    mkdirSync(folder);
    return folder;
  }

  #watch(name: string, command: Command): void {
    const child = start(command, ['ignore', 'pipe', 'pipe']);
    const log = createWriteStream(join(this.folder, `${name}.log`), { flags: 'a' });
    child.stdout!.pipe(log, { end: false });
    child.stderr!.pipe(log, { end: false });
    this.#watchers.push(child);
  }

  /** Asks Prometheus. @returns the labels and the value of each series that an expression gives now */
  async query(expression: string): Promise<readonly { metric: Record<string, string>; value: number }[]> {
    const url = `${this.prometheusUrl}/api/v1/query?query=${encodeURIComponent(expression)}`;
    const answer = (await (await fetch(url)).json()) as {
      readonly status: string;
      readonly error?: string;
      readonly data: {
        readonly result: readonly { metric: Record<string, string>; value: [number, string] }[];
      };
    };
    if (answer.status !== 'success') throw new Error(`${expression}: ${answer.error}`);
    return answer.data.result.map(({ metric, value }) => ({ metric, value: Number(value[1]) }));
  }

  /** Waits until Prometheus and Alertmanager answer. */
  async watching(): Promise<void> {
    for (const url of [this.prometheusUrl, this.alertmanagerUrl]) {
      const isReady = async () => (await fetch(`${url}/-/ready`).catch(() => undefined))?.ok === true;
      await until(`${url} to be ready`, isReady);
    }
  }

  /** @param keep leaves the logs and the data, and says where */
  async close({ keep }: { readonly keep: boolean }): Promise<void> {
    await Promise.all([
      ...this.nodes.map(node => node.end('SIGTERM', PATIENCE_MS)),
      ...this.#watchers.map(each => end(each, { patienceMs: PATIENCE_MS })),
    ]);
    if (keep) console.error(`Kept: ${this.folder}`);
    else rmSync(this.folder, { recursive: true, force: true });
  }
}
