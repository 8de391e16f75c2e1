import type { ImportRequest, ImportResponse } from '../messages/imports/import_calls.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import type { TopicImage } from '../metadata/image/topics_image.ts';
import { importOf } from '../metadata/topic_import.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { groupBy } from '../model/group_by.ts';
import { NO_NODE, type NodeId } from '../model/ids.ts';
import type { Clock, Logger } from '../model/ports.ts';
import { wait } from '../model/wait.ts';
import type { ImportCall } from '../peers/calls/import_calls.ts';
import type { Properties } from '../settings/values.ts';

const RETRY_MS = 100;
/** The number of failed rounds between two warnings. */
const WARNING_ROUNDS = 300;

interface ImportParts {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly image: () => MetadataImage;
  /** Resolves when this broker has the controller's decision in its metadata. */
  readonly askController: (call: ImportCall<'toController'>) => Promise<ImportResponse | Failure>;
  readonly askBroker: (id: NodeId, call: ImportCall<'toBrokers'>) => Promise<ImportResponse | Failure>;
}

interface Imported {
  readonly topic: string;
  /** `mirror:NAME` or `restore:ID`. */
  readonly owner: string;
  /** The source's highest producer id. New producers get higher ones. */
  readonly sourceProducerId?: bigint;
}

interface NewTopic extends Imported {
  readonly partitionCount: number;
  /** -1 for the default. */
  readonly replicationFactor: number;
  readonly configs: Properties;
  /** The names in `configs` that the topic needs only where a broker has another default. */
  readonly inherited?: readonly string[];
}

type Outcome = Promise<Failure | undefined>;

/** Begins and ends the imports of topics. Every call can be repeated. */
export class TopicImports {
  readonly #parts: ImportParts;
  /** The topics whose status was last seen as `sealing`. */
  readonly #sealing = new Set<string>();
  #isRunning = false;
  #isStopped = false;

  constructor(parts: ImportParts) {
    this.#parts = parts;
  }

  /** Creates a read-only topic. @returns TOPIC_ALREADY_EXISTS, unless this owner imports it */
  create({ configs, ...topic }: NewTopic): Outcome {
    return this.#decide({
      ...topic,
      operation: 'create',
      configs: Array.from(configs, ([name, value]) => ({ name, value })),
    });
  }

  /** Makes an existing topic read-only, to import batches after its own. */
  adopt(topic: Imported): Outcome {
    return this.#decide({ ...topic, operation: 'adopt' });
  }

  /** Ends an import. The topic becomes writable a moment later, whichever broker fails meanwhile. */
  seal(topic: Imported & { readonly sourceEpoch: number }): Outcome {
    return this.#decide({ ...topic, operation: 'seal' });
  }

  /** Adds the users of another cluster that this one lacks. */
  addUsers(users: ImportRequest['users']): Outcome {
    return this.#decide({ operation: 'addUsers', users });
  }

  /** To be called when the import status of a topic has changed. */
  statusChanged(topic: string): void {
    if (this.#isStopped || importOf(this.#parts.image().configs, topic)?.state !== 'sealing') return;
    this.#sealing.add(topic);
    if (!this.#isRunning) void this.#finishSeals();
  }

  stop(): void {
    this.#isStopped = true;
    this.#sealing.clear();
  }

  async #decide(call: ImportCall<'toController'>): Outcome {
    const answer = await this.#parts.askController(call);
    return failed(answer) ? answer : undefined;
  }

  /** The leader of a topic's first partition finishes its seal. */
  async #finishSeals(): Promise<void> {
    const { clock, image, logger, nodeId } = this.#parts;
    this.#isRunning = true;
    for (let round = 1; this.#sealing.size > 0; round++) {
      await wait(clock, RETRY_MS);
      for (const name of this.#sealing) {
        const topic = image().topics.byName(name);
        const status = importOf(image().configs, name);
        if (topic === undefined || status?.state !== 'sealing') this.#sealing.delete(name);
        else if (topic.partitions[0]?.leader === nodeId) {
          const failure = await this.#finish(topic, status.epoch);
          if (failure !== undefined && round % WARNING_ROUNDS === 0)
            logger.warn('An imported topic cannot be made writable yet', {
              topic: name,
              reason: failure.message,
            });
        }
      }
    }
    this.#isRunning = false;
  }

  async #finish({ id: topicId, name: topic, partitions }: TopicImage, sourceEpoch: number): Outcome {
    const byLeader = groupBy([...partitions.keys()], index => partitions[index]!.leader);
    if (byLeader.has(NO_NODE)) return new Failure(Errors.LEADER_NOT_AVAILABLE, 'A partition has no leader');
    const answers = await Promise.all(
      Array.from(byLeader, ([leader, indexes]) =>
        this.#parts.askBroker(leader, { operation: 'sealLogs', topic, topicId, indexes }),
      ),
    );
    return answers.find(failed) ?? (await this.#decide({ operation: 'open', topic, topicId, sourceEpoch }));
  }
}
