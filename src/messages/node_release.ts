import { array, string, struct } from '../protocol/schema.ts';
import { OwnTag } from './own_tags.ts';

/**
 * Odradek's own field in the registrations of brokers and controllers: the node's version, and the names that show
 * its level. The version is empty if the field is absent, as with Kafka and older releases.
 */
export const NODE_RELEASE = struct(
  '0+',
  {
    version: string('0+'),
    capabilities: array('0+', 'string'),
    /** A broker's defaults for topics from its configuration, by the names of topic settings. Null if they are unknown. */
    topicDefaults: array(
      '0+',
      { name: string('0+'), value: string('0+') },
      { nullable: '0+', default: null, tag: 0 },
    ),
  },
  { tag: OwnTag.release },
);
