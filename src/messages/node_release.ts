import { array, string, struct } from '../protocol/schema.ts';

export const RELEASE_TAG = 10_080;

/**
 * Odradek's own field in the registrations of brokers and controllers: the node's version, and the names of its
 * capabilities. The version is empty if the field is absent, as with Kafka and older releases.
 */
export const NODE_RELEASE = struct(
  '0+',
  { version: string('0+'), capabilities: array('0+', 'string') },
  { tag: RELEASE_TAG },
);
