import { StreamsGroup } from '../../../group/streams/streams_group.ts';
import type { Topology } from '../../../group/streams/topology.ts';
import type { SeededRandom } from '../../seeded_random.ts';
import type { World } from '../../world/world.ts';
import type { ClientMachine } from '../client_machine.ts';
import type { WorkloadTopic } from '../workload_topic.ts';
import { comeToRest, isStableWith } from './come_to_rest.ts';
import { findGroup } from './find_group.ts';
import { GroupSeat } from './group_seat.ts';
import { GroupWitness } from './group_witness.ts';
import { StreamsThread } from './streams_thread.ts';

interface StreamsWorkloadOptions {
  readonly world: World;
  readonly random: SeededRandom;
  readonly machines: readonly ClientMachine[];
  readonly topic: WorkloadTopic;
}

const GROUP = 'application';
const REPARTITION = 'application-words-repartition';
const CHANGELOG = 'application-counts-changelog';
/** Two threads are in one process. */
const PROCESSES = ['first', 'first', 'second', 'third'];
const SUBTOPOLOGIES = 2;

/** An application of Kafka Streams, whose threads come and go. */
export class StreamsWorkload {
  readonly #options: StreamsWorkloadOptions;
  #seats: readonly GroupSeat[] = [];

  constructor(options: StreamsWorkloadOptions) {
    this.#options = options;
  }

  start(): void {
    const { machines, random, topic, world } = this.#options;
    const witness = new GroupWitness(world);
    const processes = new Map(PROCESSES.map(id => [id, new GroupWitness(world)]));
    const topology = wordCount(topic.name);
    this.#seats = PROCESSES.map((processId, seat) => {
      const machine = machines[seat % machines.length]!;
      const own = random.fork();
      const processWitness = processes.get(processId)!;
      const thread = { groupId: GROUP, processId, topology, machine, random: own, witness, processWitness };
      return new GroupSeat({
        name: `${GROUP}-${seat}`,
        machine,
        random: own,
        open: name => new StreamsThread({ ...thread, name }),
      });
    });
  }

  /**
   * Ends the changes of threads, and checks that the application comes to rest with each task active once.
   * @throws {Error} when the group changes without a reason, or internal topics are wrong
   */
  async end(): Promise<void> {
    const { machines, topic } = this.#options;
    await comeToRest(this.#seats, {
      clock: machines[0]!.clock,
      isSettled: () => this.#isSettled(),
      epochs: () => `${GROUP} ${this.#group?.epoch.epoch}`,
    });
    for (const name of [REPARTITION, CHANGELOG]) {
      const count = this.#partitionCount(name);
      if (count !== topic.partitions)
        throw new Error(`${name} has ${count} partitions, not ${topic.partitions}`);
    }
    await Promise.all(this.#seats.map(seat => seat.end()));
  }

  get #group(): StreamsGroup | undefined {
    const group = findGroup(this.#options.world, GROUP);
    return group instanceof StreamsGroup ? group : undefined;
  }

  #partitionCount(topic: string): number | undefined {
    for (const { services } of this.#options.world.brokers) {
      const found = services?.metadata.image.topics.byName(topic);
      if (found !== undefined) return found.partitions.length;
    }
    return undefined;
  }

  #isSettled(): boolean {
    const active = this.#seats.reduce((sum, { partitionCount }) => sum + partitionCount, 0);
    if (active !== SUBTOPOLOGIES * this.#options.topic.partitions) return false;
    const group = this.#group;
    return group !== undefined && isStableWith(this.#seats, group);
  }
}

/** Counts words: the first part splits texts, the second one counts. */
function wordCount(source: string): Topology {
  const empty = {
    sourceTopics: [],
    sourceTopicRegex: [],
    stateChangelogTopics: [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
  };
  const internal = (name: string) => ({ name, partitions: 0, replicationFactor: 0, topicConfigs: [] });
  return {
    epoch: 0,
    subtopologies: [
      { ...empty, subtopologyId: '0', sourceTopics: [source], repartitionSinkTopics: [REPARTITION] },
      {
        ...empty,
        subtopologyId: '1',
        repartitionSourceTopics: [internal(REPARTITION)],
        stateChangelogTopics: [internal(CHANGELOG)],
      },
    ],
  };
}
