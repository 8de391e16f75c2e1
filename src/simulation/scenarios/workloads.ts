import { FLIPS } from '../faults/fault_kinds.ts';
import { EpochProber } from '../workload/epoch_prober.ts';
import { CONSUMER_SESSION_MS } from '../workload/groups/group_witness.ts';
import { GroupWorkload } from '../workload/groups/group_workload.ts';
import { SHARE_DELIVERY_LIMIT, ShareWorkload } from '../workload/groups/share_workload.ts';
import { StreamsWorkload } from '../workload/groups/streams_workload.ts';
import { TakeoverWorkload } from '../workload/groups/takeover_workload.ts';
import {
  PASSING_TOPIC,
  PassingProducers,
  PRODUCER_BUDGET_PROPERTIES,
} from '../workload/passing_producers.ts';
import { TABLE_TOPICS, TableWorkload, tableTopics } from '../workload/table_workload.ts';
import {
  TRANSACTIONAL_TOPICS,
  TransactionalWorkload,
  transactionalTopics,
} from '../workload/transactions/transactional_workload.ts';
import { UndoOperator } from '../workload/undo/undo_operator.ts';
import { trimmedTopic, type WorkloadTopic, withLargeSegments } from '../workload/workload_topic.ts';
import {
  countBrokers,
  countControllers,
  type Scenario,
  type ScenarioContext,
  type Shape,
} from './scenario.ts';

/* The scenarios that add clients to the workload, or change it. */

const FREQUENT_RETENTION = ['log.retention.check.interval.ms=1000', 'log.initial.task.delay.ms=500'];
const hasThreeBrokers = (shape: Shape) => countBrokers(shape) >= 3;

/** The options that all workloads have. Groups read the first topic. */
function optionsOf({ random, workload, world }: ScenarioContext) {
  const endOffset = (topic: WorkloadTopic, partition: number) => workload.endOffset(topic, partition);
  return { world, random, machines: workload.machines, topic: workload.topics[0]!, endOffset };
}

const named = ({ workload }: ScenarioContext, names: readonly string[]) =>
  workload.topics.filter(({ name }) => names.includes(name));

/** Members come and go within seconds, so their sessions are short. */
const sessionsOf = (kind: string, timeoutMs: number) => [
  `group.${kind}.min.session.timeout.ms=${timeoutMs}`,
  `group.${kind}.session.timeout.ms=${timeoutMs}`,
  `group.${kind}.min.heartbeat.interval.ms=500`,
  `group.${kind}.heartbeat.interval.ms=1000`,
];

/** Producers with both transaction protocols, and a group that copies their records exactly once. */
export const TRANSACTIONS: Scenario = {
  properties: sessionsOf('consumer', CONSUMER_SESSION_MS),
  load: { writeEveryMs: 800 },
  topics: (topics, brokerCount, random) => [...topics, ...transactionalTopics(brokerCount, random)],
  run(context) {
    const options = { ...optionsOf(context), pauseMs: context.load.writeEveryMs };
    const transactions = new TransactionalWorkload(options, named(context, TRANSACTIONAL_TOPICS));
    transactions.start();
    return {
      endWriting: () => transactions.endWriting(),
      readBack: () => transactions.readBack(),
      committedCount: () => transactions.committedCount,
    };
  },
};

/** Topics with compaction and retention, whose keys are set and deleted in transactions. */
export const TABLES: Scenario = {
  // The smallest key table holds four keys.
  properties: random => [
    `log.cleaner.io.buffer.load.factor=${random.pick([0.000_001, 0.000_003, 0.9])}`,
    'log.cleaner.backoff.ms=300',
    ...FREQUENT_RETENTION,
  ],
  fits: hasThreeBrokers,
  load: { adminEveryMs: 1_000 },
  topics: (topics, _, random) => [...topics, ...tableTopics(random)],
  run(context) {
    const tables = new TableWorkload(optionsOf(context), named(context, TABLE_TOPICS));
    tables.start();
    return {
      endWriting: () => tables.endWriting(),
      readBack: () => tables.readBack(),
      committedCount: () => tables.committedCount,
    };
  },
};

/** Groups of both protocols, whose members come and go. */
export const GROUPS: Scenario = {
  properties: sessionsOf('consumer', CONSUMER_SESSION_MS),
  run(context) {
    const { workload } = context;
    const options = optionsOf(context);
    const groups = new GroupWorkload({ ...options, recorder: workload.recorderOf(options.topic) });
    groups.start();
    const takeovers = (['classic', 'consumer'] as const).map(
      protocol => new TakeoverWorkload({ ...options, random: options.random.fork() }, protocol),
    );
    return {
      async endReading() {
        await Promise.all([groups.end(), ...takeovers.map(each => each.end())]);
      },
      async readBack() {
        for (const [group, seen] of groups.seen) await workload.checkGroup(options.topic, group, seen);
      },
    };
  },
};

/** A share group, whose members come and go. */
export const SHARES: Scenario = {
  properties: [
    ...sessionsOf('share', 6_000),
    'group.share.min.record.lock.duration.ms=1000',
    'group.share.record.lock.duration.ms=3000',
    `group.share.delivery.count.limit=${SHARE_DELIVERY_LIMIT}`,
    'group.share.initialize.retry.interval.ms=3000',
  ],
  run(context) {
    const options = optionsOf(context);
    const shares = new ShareWorkload({
      ...options,
      endOffset: partition => options.endOffset(options.topic, partition),
    });
    const started = shares.prepare().then(() => shares.start());
    return { endReading: () => started.then(() => shares.end()) };
  },
};

/** An application of Kafka Streams, whose threads come and go. */
export const STREAMS: Scenario = {
  properties: [...sessionsOf('streams', CONSUMER_SESSION_MS), 'group.streams.num.standby.replicas=1'],
  run(context) {
    const streams = new StreamsWorkload(optionsOf(context));
    streams.start();
    return { endReading: () => streams.end() };
  },
};

/** Operators delete topics and records, and undelete them. */
export const UNDO: Scenario = {
  properties: FREQUENT_RETENTION,
  fits: hasThreeBrokers,
  run({ random, workload, world }) {
    const operators = workload.machines.map(machine => new UndoOperator(world, machine, random.fork()));
    return { endWriting: () => Promise.all(operators.map(operator => operator.end())) };
  },
};

/** More short-lived producers than the brokers can remember. */
export const PRODUCERS: Scenario = {
  properties: PRODUCER_BUDGET_PROPERTIES,
  fits: hasThreeBrokers,
  topics: topics => [...topics, PASSING_TOPIC],
  run({ random, workload, world }) {
    const producers = new PassingProducers(world, workload.machines[0]!, random);
    return { endWriting: () => producers.end() };
  },
};

/** Records are deleted up to any offset, while producers write. */
export const TRIMS: Scenario = {
  load: { writeEveryMs: 600, adminEveryMs: 300 },
  topics: (topics, brokerCount) => [...topics, trimmedTopic(brokerCount)],
};

/** Replicas move again and again, and a client asks leaders with other epochs than theirs. */
export const MOVES: Scenario = {
  load: { adminEveryMs: 400 },
  run({ random, workload, world }) {
    const prober = new EpochProber(world, workload.machines[1]!, random);
    return { endWriting: () => prober.end() };
  },
};

/** Frequent writes, which are under way when something fails. */
export const BUSY: Scenario = { load: { writeEveryMs: 300 } };

/** Records that span several pages of the disk. */
export const LARGE: Scenario = {
  load: { paddingBytes: 16_000 },
  topics: topics => topics.map(withLargeSegments),
};

/** One disk is lost for good at any moment, also while other replicas are down or behind. All topics need two replicas then. */
export const ANYTIME: Scenario = {
  fits: shape => hasThreeBrokers(shape) && countControllers(shape) >= 3,
  // The second lost copy may be the last.
  forbids: [...FLIPS, 'old disk'],
  topics: topics => topics.filter(({ minIsr, replicationFactor }) => minIsr > 1 && replicationFactor > 2),
};
