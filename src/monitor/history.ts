import type { BrokerParts } from '../broker/broker_parts.ts';
import type { Stage } from '../broker/requests/request_statistics.ts';
import { MAX_HISTORY_GROUP_PARTITIONS, MAX_HISTORY_GROUPS, MAX_HISTORY_TOPICS } from '../model/limits.ts';
import { Pacer } from '../model/pacer.ts';
import type { Clock, Timer } from '../model/ports.ts';
import type { TopicCounters } from '../replica/topic_statistics.ts';
import type { ClusterOffsets } from './cluster_offsets.ts';
import { KeptSeries, type SeriesOf } from './kept_series.ts';
import type { MetadataWatch } from './metadata_watch.ts';
import { partitionHealth } from './partition_health.ts';

/** Samples are taken at multiples of this time, so that those of several nodes can be compared. */
export const HISTORY_INTERVAL_MS = 10_000;
/** One hour. */
export const HISTORY_SAMPLES = 360;

const TRAFFIC = ['bytesIn', 'bytesOut', 'messagesIn'] as const;
const NODE = [
  ...TRAFFIC,
  'produceP99Ms',
  'fetchP99Ms',
  'requests',
  'connections',
  'isrShrinks',
  'underReplicated',
] as const;

type TrafficName = (typeof TRAFFIC)[number];
type NodeSeriesName = (typeof NODE)[number];

/** Per second. */
type TrafficRates = Readonly<Record<TrafficName, number>>;

export interface HistorySource {
  readonly parts: BrokerParts;
  readonly watch: MetadataWatch;
  /** Empty unless this node has the active controller. */
  readonly offsets: ClusterOffsets;
}

interface Totals {
  readonly atMs: number;
  readonly all: TrafficRates;
  readonly topics: ReadonlyMap<string, TrafficRates>;
  readonly requests: number;
  readonly isrShrinks: number;
}

export interface HistoryQuery {
  /** Reads only this topic, instead of the topics with the most traffic. */
  readonly topic?: string;
  /** Reads only this group, with its partitions, instead of the groups with the most lag. */
  readonly group?: string;
}

/** Samples of the last hour; null for a missing one. */
export interface NodeHistory {
  readonly timesMs: readonly number[];
  readonly node: SeriesOf<NodeSeriesName>;
  readonly topics: readonly ({ readonly name: string } & SeriesOf<TrafficName>)[];
  readonly groups: readonly { readonly id: string; readonly lag: readonly (number | null)[] }[];
  /** The partitions of the requested group; empty without one. */
  readonly groupPartitions: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly lag: readonly (number | null)[];
  }[];
}

/** Topics and groups in an answer that is not about a single one. */
const MOST_SHOWN = 20;

/** Keeps samples of a node's last hour in memory. The numbers of samples, topics and groups are limited. */
export class History {
  readonly #clock: Clock;
  readonly #source: () => HistorySource | undefined;
  readonly #times: number[] = [];
  readonly #node = new KeptSeries(NODE, 1, HISTORY_SAMPLES);
  readonly #topics = new KeptSeries(TRAFFIC, MAX_HISTORY_TOPICS, HISTORY_SAMPLES);
  readonly #groups = new KeptSeries(['lag'], MAX_HISTORY_GROUPS, HISTORY_SAMPLES);
  readonly #groupPartitions = new KeptSeries(['lag'], MAX_HISTORY_GROUP_PARTITIONS, HISTORY_SAMPLES);
  /** The rates of all topics with traffic in the last interval. */
  #rates: ReadonlyMap<string, TrafficRates> | undefined;
  #before: Totals | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(clock: Clock, source: () => HistorySource | undefined) {
    this.#clock = clock;
    this.#source = source;
  }

  start(): void {
    const delayMs = HISTORY_INTERVAL_MS - (this.#clock.nowMs() % HISTORY_INTERVAL_MS);
    this.#timer = this.#clock.startTimer(delayMs, async () => {
      await this.#sample();
      if (!this.#isStopped) this.start();
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** The traffic of the last interval by topic, without idle topics; undefined until there are two samples. */
  get rates(): ReadonlyMap<string, TrafficRates> | undefined {
    return this.#rates;
  }

  read({ group, topic }: HistoryQuery): NodeHistory {
    const topics = topic === undefined ? this.#topics.greatest(MOST_SHOWN) : [topic];
    const groups = group === undefined ? this.#groups.greatest(MOST_SHOWN) : [group];
    return {
      timesMs: [...this.#times],
      node: this.#node.read('', this.#times.length),
      topics: topics
        .filter(name => this.#topics.has(name))
        .map(name => ({ name, ...this.#topics.read(name, this.#times.length) })),
      groups: groups
        .filter(id => this.#groups.has(id))
        .map(id => ({ id, lag: this.#groups.read(id, this.#times.length).lag })),
      groupPartitions: group === undefined ? [] : this.#partitionsOf(group),
    };
  }

  #partitionsOf(group: string): NodeHistory['groupPartitions'] {
    const prefix = `${group}\0`;
    return [...this.#groupPartitions.keys()]
      .filter(key => key.startsWith(prefix))
      .map(key => {
        const [, topic, partition] = key.split('\0');
        const { lag } = this.#groupPartitions.read(key, this.#times.length);
        return { topic: topic!, partition: Number(partition), lag };
      });
  }

  async #sample(): Promise<void> {
    const nowMs = this.#clock.nowMs();
    const slotMs = nowMs - (nowMs % HISTORY_INTERVAL_MS);
    const offsets = this.#source()?.offsets;
    if (offsets !== undefined) await this.#collectLags(offsets);
    const source = this.#source();
    if (source === undefined) return;
    const lastMs = this.#times.at(-1);
    // The wall clock was set back, or the timer fired early: keep the sample that is there.
    if (lastMs !== undefined && slotMs <= lastMs) return;
    const totals = totalsOf(source, this.#clock.monotonicMs());
    const before = this.#before;
    this.#before = totals;
    if (before === undefined) return;
    const seconds = Math.max(0.001, (totals.atMs - before.atMs) / 1000);
    this.#times.push(slotMs);
    if (this.#times.length > HISTORY_SAMPLES) this.#times.shift();
    const rates = new Map<string, TrafficRates>();
    for (const [topic, now] of totals.topics) {
      const rate = rateOf(before.topics.get(topic), now, seconds);
      if (TRAFFIC.some(name => rate[name] > 0)) rates.set(topic, rate);
    }
    this.#rates = rates;
    this.#node.set('', this.#nodeValues(source, { before, totals, seconds }));
    for (const [topic, rate] of rates) this.#topics.set(topic, rate);
    this.#topics.commit('zero');
    for (const series of [this.#node, this.#groups, this.#groupPartitions]) series.commit('none');
  }

  #nodeValues(
    { parts }: HistorySource,
    {
      before,
      seconds,
      totals,
    }: { readonly before: Totals; readonly totals: Totals; readonly seconds: number },
  ): Record<NodeSeriesName, number> {
    const nowMs = this.#clock.monotonicMs();
    const p99 = (kind: string, stages: readonly Stage[]) => {
      const found = parts.requests.kinds.get(kind);
      const times = stages.map(stage => found?.stages[stage].quantiles([0.99], nowMs)[0] ?? Number.NaN);
      return times.reduce((sum, each) => sum + each, 0) / 1000;
    };
    return {
      ...rateOf(before.all, totals.all, seconds),
      produceP99Ms: p99('Produce', ['total']),
      // The time that a fetch waits for records is its client's choice, and left out.
      fetchP99Ms: p99('FetchConsumer', ['queue', 'local', 'responseQueue', 'send']),
      requests: Math.max(0, totals.requests - before.requests) / seconds,
      connections: parts.listeners.connectionCount,
      isrShrinks: Math.max(0, totals.isrShrinks - before.isrShrinks),
      underReplicated: underReplicated(parts),
    };
  }

  /** Samples the lag of all groups, with rests for the event loop: there may be hundreds of thousands of offsets. */
  async #collectLags(offsets: ClusterOffsets): Promise<void> {
    const pacer = new Pacer(this.#clock);
    for (const view of offsets.groups.values()) {
      let sum = 0n;
      let isKnown = view.isStale !== true;
      for (const { lag, partition, topic } of offsets.lagOf(view)) {
        isKnown &&= lag !== undefined;
        if (lag === undefined) continue;
        sum += lag;
        this.#groupPartitions.set(`${view.id}\0${topic}\0${partition}`, { lag: Number(lag) });
        if (pacer.step()) await pacer.rest();
      }
      if (isKnown) this.#groups.set(view.id, { lag: Number(sum) });
    }
  }
}

function totalsOf({ parts, watch }: HistorySource, atMs: number): Totals {
  const { all, topics } = parts.replicas.topicStatistics;
  let requests = 0;
  for (const [name, { versions }] of parts.requests.kinds) {
    // These are counted as Fetch as well.
    if (name === 'FetchConsumer' || name === 'FetchFollower') continue;
    for (const count of versions.values()) requests += count;
  }
  return {
    atMs,
    all: trafficOf(all),
    topics: new Map(Array.from(topics, ([name, counters]) => [name, trafficOf(counters)])),
    requests,
    isrShrinks: watch.isrShrinks,
  };
}

function trafficOf({ bytesIn, bytesOut, messagesIn }: TopicCounters): TrafficRates {
  return { bytesIn, bytesOut, messagesIn };
}

function rateOf(before: TrafficRates | undefined, now: TrafficRates, seconds: number): TrafficRates {
  // The counters of a topic that was deleted and created again start at 0.
  const rate = (name: TrafficName) => Math.max(0, now[name] - (before?.[name] ?? 0)) / seconds;
  return { bytesIn: rate('bytesIn'), bytesOut: rate('bytesOut'), messagesIn: rate('messagesIn') };
}

/** Counts the under-replicated partitions that the node leads. */
function underReplicated({ metadata, nodeId }: BrokerParts): number {
  let count = 0;
  metadata.image.topics.forEachPartition(partition => {
    if (partition.leader === nodeId && partitionHealth(partition, 1).isUnderReplicated) count++;
  });
  return count;
}
