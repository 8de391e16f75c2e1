import { nearestName } from '../../settings/known_keys.ts';
import type { ClusterOptions, TopicOptions } from '../api.ts';

const TOPIC_KEYS = [
  'partitions',
  'numPartitions',
  'replicas',
  'replicationFactor',
  'settings',
  'config',
  'configs',
  'configEntries',
];

export function warnOfUnknownKeys(what: string, options: object, known: readonly string[]): void {
  if (typeof options !== 'object') {
    process.emitWarning(
      `${what} ignores ${String(options)}: use an object with the options ${known.join(', ')}`,
      {
        code: 'ODRADEK_UNKNOWN_OPTION',
      },
    );
    return;
  }
  for (const [key, value] of Object.entries(options)) {
    if (value === undefined || known.includes(key)) continue;
    const nearest = nearestName(key, known);
    const advice = nearest === undefined ? `Its options: ${known.join(', ')}` : `Did you mean "${nearest}"?`;
    process.emitWarning(`${what} ignores the unknown option "${key}". ${advice}`, {
      code: 'ODRADEK_UNKNOWN_OPTION',
    });
  }
}

/** The topics of a new cluster, from a list or an object. */
export function topicEntries(topics: NonNullable<ClusterOptions['topics']>): [string, TopicOptions][] {
  if (typeof topics === 'string') return [[topics, {}]];
  if (!Array.isArray(topics)) {
    return Object.entries(topics).map(([name, each]) => [
      name,
      typeof each === 'number' ? { partitions: each } : (each ?? {}),
    ]);
  }
  return topics.map((each, index) => {
    if (typeof each === 'string') return [each, {}];
    const { topic, name = topic, ...options } = each ?? {};
    if (typeof name !== 'string')
      throw new TypeError(`topics[${index}] has no name: use 'orders' or { topic: 'orders' }`);
    return [name, options];
  });
}

/** A topic to create, from our spelling of its options or that of Kafka's clients. */
export function newTopic(name: string, options: TopicOptions) {
  warnOfUnknownKeys(`The topic "${name}"`, options, TOPIC_KEYS);
  const listed = Object.fromEntries((options.configEntries ?? []).map(each => [each.name, each.value]));
  const settings = Object.entries({ ...listed, ...options.configs, ...options.config, ...options.settings });
  return {
    name,
    partitionCount: options.partitions ?? options.numPartitions ?? 1,
    replicationFactor: options.replicas ?? options.replicationFactor ?? -1,
    configs: Object.fromEntries(
      settings.filter(([, value]) => value !== undefined).map(([key, value]) => [key, String(value)]),
    ),
  };
}
