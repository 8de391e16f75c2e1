import { findIncapableNode } from '../../metadata/capabilities.ts';
import type { MetadataPublisher } from '../../metadata/metadata_publisher.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { Logger } from '../../model/ports.ts';
import { SHARE_STATE_TOPIC } from '../../model/topic_name.ts';
import { CreationOnDemand } from '../creation_on_demand.ts';
import type { AutoTopics } from '../topics/auto_topics.ts';

interface ShareStateTopicOptions {
  readonly metadata: MetadataPublisher;
  readonly autoTopics: AutoTopics;
  readonly logger: Logger;
}

/**
 * Creates `__share_group_state` when it is first needed and all brokers know share groups. Until then, share groups get
 * no partitions.
 */
export class ShareStateTopic {
  readonly #options: ShareStateTopicOptions;
  readonly #creation: CreationOnDemand;

  constructor(options: ShareStateTopicOptions) {
    this.#options = options;
    this.#creation = new CreationOnDemand({
      create: () => this.#create(),
      failed: ({ message }) => options.logger.warn('Share groups cannot begin', { error: message }),
    });
  }

  /**
   * Makes sure that the topic exists.
   * @returns COORDINATOR_NOT_AVAILABLE if it can't be created
   */
  async ready(): Promise<Failure | undefined> {
    if (this.#options.metadata.image.topics.byName(SHARE_STATE_TOPIC) !== undefined) return undefined;
    return await this.#creation.run();
  }

  async #create(): Promise<Failure | undefined> {
    const { autoTopics, metadata } = this.#options;
    const tooOld = findIncapableNode(metadata.image.cluster, 'share.groups', 'unfenced brokers');
    if (tooOld !== undefined) return new Failure(Errors.COORDINATOR_NOT_AVAILABLE, tooOld);
    const errors = await autoTopics.create([SHARE_STATE_TOPIC]);
    if (errors.size === 0) return undefined;
    return new Failure(
      Errors.COORDINATOR_NOT_AVAILABLE,
      `${SHARE_STATE_TOPIC} could not be created yet: try again`,
    );
  }
}
