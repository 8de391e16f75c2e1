/** The partitions of a topic, which keeps its name here when it is deleted. */
interface NamedPartitions {
  readonly name: string;
  readonly partitions: ReadonlySet<number>;
}

/** By topic id. */
export type TopicPartitions = ReadonlyMap<string, NamedPartitions>;

/** The share partitions of a group by what happens to their stored state. Members get initialized ones only. */
export interface StateTopics {
  /** The state is being initialized, or that has failed. May have partitions that were initialized before. */
  readonly initializing: TopicPartitions;
  readonly initialized: TopicPartitions;
  /** The names of topics whose state is being deleted, or where that has failed, by topic id. */
  readonly deleting: ReadonlyMap<string, string>;
}

export const NO_STATE_TOPICS: StateTopics = {
  initializing: new Map(),
  initialized: new Map(),
  deleting: new Map(),
};

/** The states when the initialization of some partitions begins. */
export function initializing(states: StateTopics, topics: TopicPartitions): StateTopics {
  return {
    initializing: union(states.initializing, topics),
    initialized: states.initialized,
    deleting: new Map([...states.deleting].filter(([topicId]) => !topics.has(topicId))),
  };
}

/** The states when some partitions are initialized. */
export function initialized(states: StateTopics, topics: TopicPartitions): StateTopics {
  return {
    initializing: without(states.initializing, topics),
    initialized: union(states.initialized, topics),
    deleting: states.deleting,
  };
}

/** The states when the deletion of topics' states begins. */
export function deleting(states: StateTopics, topicIds: ReadonlySet<string>): StateTopics {
  const isKept = (topicId: string) => !topicIds.has(topicId);
  const names = [...states.initializing, ...states.initialized]
    .filter(([topicId]) => topicIds.has(topicId))
    .map(([topicId, { name }]) => [topicId, name] as const);
  return {
    initializing: only(states.initializing, isKept),
    initialized: only(states.initialized, isKept),
    deleting: new Map([...states.deleting, ...names]),
  };
}

/** The states without the topics that are gone. */
export function onlyTopics(states: StateTopics, isKept: (topicId: string) => boolean): StateTopics {
  return {
    initializing: only(states.initializing, isKept),
    initialized: only(states.initialized, isKept),
    deleting: only(states.deleting, isKept),
  };
}

/** All topics that may have stored states. */
export function* topicIdsOf(states: StateTopics): Iterable<string> {
  yield* states.initializing.keys();
  yield* states.initialized.keys();
  yield* states.deleting.keys();
}

function only<T>(topics: ReadonlyMap<string, T>, isKept: (topicId: string) => boolean) {
  return new Map([...topics].filter(([topicId]) => isKept(topicId)));
}

function union(left: TopicPartitions, right: TopicPartitions): TopicPartitions {
  const all = new Map(left);
  for (const [topicId, { name, partitions }] of right) {
    const known = all.get(topicId)?.partitions ?? [];
    all.set(topicId, { name, partitions: new Set([...known, ...partitions]) });
  }
  return all;
}

function without(topics: TopicPartitions, gone: TopicPartitions): TopicPartitions {
  const rest = new Map<string, NamedPartitions>();
  for (const [topicId, { name, partitions }] of topics) {
    const left = [...partitions].filter(partition => gone.get(topicId)?.partitions.has(partition) !== true);
    if (left.length > 0) rest.set(topicId, { name, partitions: new Set(left) });
  }
  return rest;
}
