import { alterConfigs } from '../../client/admin/configs.ts';
import { deleteTopics } from '../../client/admin/topics.ts';
import { Producer } from '../../client/producer/producer.ts';
import type { PartitionLog } from '../../log/partition_log.ts';
import { failed } from '../../model/failure.ts';
import { asPartitionIndex, minOffset } from '../../model/ids.ts';
import { STORE_TIMEOUT_MS } from '../../model/object_store.ts';
import { REMOTE_METADATA_TOPIC } from '../../model/topic_name.ts';
import { wait } from '../../model/wait.ts';
import type { Partition } from '../../replica/partition.ts';
import { CANARY_TOPIC } from '../invariants/canary.ts';
import { countBrokers, ensureTopic, type Scenario, type ScenarioContext } from '../scenarios/scenario.ts';
import type { StoreFaults } from '../store/simulated_store.ts';
import { remoteSegmentsOf } from '../stored_batches.ts';
import { ClientMachine } from '../workload/client_machine.ts';
import { ledLog } from './led_log.ts';
import { TierAudit } from './tier_audit.ts';

const TIERED = {
  'remote.storage.enable': 'true',
  'local.retention.bytes': '1',
  'internal.segment.bytes': '4096',
};
export const FORKED = 'forked';
/** With write caching a power cut also loses tiered records. */
const LOSSY = {
  'min.insync.replicas': '1',
  'unclean.leader.election.enable': 'true',
  'write.caching': 'true',
};
/** The topics whose logs start above 0. The last is that of another scenario. */
const SHRINKING = ['bounded', 'reborn', 'trimmed'];
const VALUE = Buffer.alloc(900);
/** At least the size of a batch with one {@link VALUE}. */
const BATCH_BYTES = 1_000;
const RETENTION_BYTES = 30_000;
const PRODUCER = { lingerMs: 0, maxBlockMs: 3_000, deliveryTimeoutMs: 5_000 };
/** The number of readers that now and then ask each replica at once. */
const CROWD = 10;
const OVERTAKE_MS = 6_000;
/** The time to clean up after the last election: each new leader first leaves unfinished uploads alone for 40 s. */
const CLEAN_WITHIN_MS = 55_000;
/** Later elections don't extend the time to clean up. */
const ELECTIONS_WITHIN_MS = 55_000;

/**
 * The topics of the workload are tiered, so its last readers get their records from the store, also with `read_committed`.
 * The store is slow, throttles, loses answers, returns wrong bytes, is full or refuses all. The faults of nodes interrupt
 * uploads and deletions, let two leaders upload, and take the catalog away. There are three more topics:
 *
 * - `bounded` has a retention by size, which must not delete too much;
 * - `forked` loses tiered records in unclean elections, which forks.ts provokes;
 * - `reborn` is deleted and created again, and must leave no objects.
 *
 * The catalog has few spare records, so that these deletions get it trimmed.
 */
export const TIER = {
  properties: [
    'remote.log.storage.system.enable=true',
    'log.initial.task.delay.ms=500',
    'remote.log.storage.url=s3://tier',
    'remote.log.manager.task.interval.ms=1000',
    'rlmm.config.remote.log.metadata.topic.num.partitions=2',
    'internal.remote.log.metadata.spare.records=12',
  ],
  fits: shape => countBrokers(shape) >= 3,
  run(context) {
    const run = new TierRun(context);
    return { ended: run.run(), check: () => run.check() };
  },
} satisfies Scenario;

class TierRun {
  readonly #context: ScenarioContext;
  readonly #machine: ClientMachine;
  readonly #audit: TierAudit;
  /** When the last request that hangs times out. Its upload is given up only then. */
  #hangsUntilMs = 0;

  constructor(context: ScenarioContext) {
    this.#context = context;
    this.#machine = new ClientMachine(context.world, 'tier-user');
    this.#audit = new TierAudit(context.world);
  }

  get #replicas(): (Partition & { readonly log: PartitionLog })[] {
    return this.#context.world.brokers
      .flatMap(({ services }) => [...(services?.replicas.partitions() ?? [])])
      .filter((each): each is Partition & { readonly log: PartitionLog } => {
        const { isOffline, log } = each;
        return log !== undefined && !isOffline && log.failure === undefined && !log.isTruncating;
      });
  }

  async run(): Promise<void> {
    const { isOver, workload, world } = this.#context;
    const uncompacted = workload.topics.filter(({ configs }) => configs['cleanup.policy'] === undefined);
    for (const topic of [CANARY_TOPIC, ...uncompacted.map(({ name }) => name)]) void this.#tier(topic);
    void this.#write('bounded', {
      'retention.bytes': `${RETENTION_BYTES}`,
      'local.retention.bytes': '15000',
    });
    void this.#write(FORKED, LOSSY);
    void this.#deleteAgainAndAgain();
    for (let step = 0; !isOver(); step++) {
      if (step % 16 === 0) world.store.faults = this.#drawFaults();
      this.#inspect();
      await wait(this.#machine.clock, 250);
    }
    world.store.faults = {};
  }

  #drawFaults(): StoreFaults {
    const { random, world } = this.#context;
    const faults: StoreFaults[] = [
      { delayMs: () => 3_000 * random.fraction() },
      { delayMs: operation => (operation === 'get' && random.chance(0.05) ? this.#hang() : 0) },
      this.#overtakenUpload(),
      this.#overtakenUpload(),
      { throttleChance: 0.3 },
      { lostAnswerChance: 0.3 },
      { wrongBodyChance: 0.1 },
      { wrongBodyChance: 0.4 },
      { isFull: true },
      { refusal: ['RequestTimeTooSkewed', 'ExpiredToken', 'NoSuchBucket'][random.below(3)]! },
    ];
    const drawn = faults[random.below(2 * faults.length)] ?? {};
    world.trace.note('world', 'store', { faults: Object.keys(drawn) });
    return drawn;
  }

  #hang(): number {
    this.#hangsUntilMs = this.#machine.clock.monotonicMs() + STORE_TIMEOUT_MS;
    return STORE_TIMEOUT_MS + 5_000;
  }

  /** Pauses a leader as it sends the last object of a segment, so that its successor uploads the same offsets. */
  #overtakenUpload(): StoreFaults {
    const { isOver, world } = this.#context;
    const pauseLeader = () => {
      const node = world.brokers.find(each => ledLog(each, 'bounded') !== undefined);
      if (node === undefined || isOver()) return;
      const { clock } = node.process!;
      world.trace.note('world', 'pause', { node: node.id });
      clock.pause();
      world.time.schedule(OVERTAKE_MS, () => clock.resume());
    };
    return {
      delayMs: (operation, key) => {
        if (operation !== 'put' || !/^bounded-.*manifest$/.test(key)) return 0;
        world.store.faults = {};
        world.time.schedule(0, pauseLeader);
        return 0;
      },
    };
  }

  async #tier(name: string): Promise<void> {
    const client = this.#machine.connect(`tier-${name}`);
    const changes = Object.entries(TIERED).map(([key, value]) => ({ key, value, operation: 'set' as const }));
    while (!this.#context.isOver() && failed(await alterConfigs(client, { type: 'topic', name }, changes)))
      await wait(this.#machine.clock, 500);
    client.close();
  }

  async #write(topic: string, configs: Record<string, string>, count = Infinity): Promise<void> {
    const { isOver, world } = this.#context;
    const { clock } = this.#machine;
    const client = this.#machine.connect(topic);
    await ensureTopic(
      { client, clock, world },
      { name: topic, partitionCount: 1, configs: { 'min.insync.replicas': '2', ...TIERED, ...configs } },
    );
    let producer = new Producer(client, PRODUCER);
    for (let sent = 0; sent < count && !isOver(); sent++) {
      if (failed(await producer.send({ topic, partition: asPartitionIndex(0), key: null, value: VALUE }))) {
        await producer.close();
        producer = new Producer(client, PRODUCER);
      }
      await wait(clock, 200);
    }
    await producer.close();
    client.close();
  }

  async #deleteAgainAndAgain(): Promise<void> {
    const client = this.#machine.connect('tier-deleter');
    while (!this.#context.isOver()) {
      await this.#write('reborn', {}, 30);
      await deleteTopics(client, ['reborn'], { purge: true });
    }
    client.close();
  }

  #inspect(): void {
    const { random, world } = this.#context;
    const isCrowded = random.chance(0.03);
    for (const { config, isLeader, log, topic } of this.#replicas) {
      if (!config.remoteStorageEnable) continue;
      const readers = isCrowded ? CROWD : Number(random.chance(0.3));
      for (let reader = 0; reader < readers; reader++) void this.#audit.checkRead(log, random);
      if (!SHRINKING.includes(topic)) this.#audit.checkWhole(log);
      if (topic !== 'bounded' || !isLeader || log.logStartOffset === 0n) continue;
      // An earlier leader may have counted a few records that were never committed.
      const kept = Number(log.endOffset - log.logStartOffset) + 3;
      if (kept * BATCH_BYTES < RETENTION_BYTES)
        world.fail(`Retention has left only ${kept} records of bounded`);
    }
  }

  async check(): Promise<void> {
    const { clock } = this.#machine;
    const startMs = clock.monotonicMs();
    let electedMs = startMs;
    const isInTime = () => clock.monotonicMs() < Math.max(electedMs, this.#hangsUntilMs) + CLEAN_WITHIN_MS;
    do {
      const deleters = this.#deleters();
      this.#inspect();
      await wait(clock, 1_000);
      if (this.#deleters() !== deleters)
        electedMs = Math.min(clock.monotonicMs(), startMs + ELECTIONS_WITHIN_MS);
    } while (this.#unfinished() !== undefined && isInTime());
    const unfinished = this.#unfinished();
    if (unfinished !== undefined)
      this.#context.world.fail(`The cluster and the store are healthy, but ${unfinished}`);
  }

  /** The leaders that delete remote segments: that of `bounded` its own, and those of the catalog those of `reborn`. */
  #deleters(): string {
    return this.#replicas
      .filter(({ isLeader, topic }) => isLeader && (topic === 'bounded' || topic === REMOTE_METADATA_TOPIC))
      .map(({ leaderEpoch, name }) => `${name}:${leaderEpoch}`)
      .join();
  }

  #unfinished(): string | undefined {
    const replicas = this.#replicas.filter(({ config }) => config.remoteStorageEnable);
    for (const { log, name, topic } of replicas) {
      // Only the closed segments of the leader are copied, and a follower's may be shorter.
      const leader = replicas.find(each => each.name === name && each.isLeader);
      const closedEnd = minOffset(
        log.lastStableOffset,
        leader?.log.segments.at(-1)?.baseOffset ?? log.endOffset,
      );
      if (topic === 'bounded') {
        const remote = remoteSegmentsOf(this.#context.world.store, log);
        // A former leader may start later: its retention counted records that were never committed.
        const { logStartOffset } = leader?.log ?? log;
        if (remote.some(batches => batches.at(-1)!.lastOffset < logStartOffset))
          return 'expired segments are still in the store';
        if (Number(log.endOffset - log.logStartOffset) * VALUE.length > 2 * RETENTION_BYTES)
          return 'retention is not applied';
      } else if ((log.segments[3]?.endOffset ?? Infinity) < closedEnd)
        return `${name} keeps ${log.segmentCount} local segments`;
    }
    const ids = [...new Set(replicas.map(({ topicId }) => topicId))];
    const stray = [...this.#context.world.store.objects.keys()].find(
      url => url.includes('/reborn-') && !ids.some(id => url.includes(id)),
    );
    if (stray !== undefined) return `${stray} has outlived its topic`;
    return this.#audit.readCount === 0 ? 'nothing was read from the tier' : undefined;
  }
}
