import { kafkaRelease } from '../../metadata/capabilities.ts';
import type { BrokerRegistration } from '../../metadata/image/broker_registration.ts';
import type { ClusterImage } from '../../metadata/image/cluster_image.ts';
import {
  type ControllerRegistration,
  controllerToRecord,
} from '../../metadata/image/controller_registration.ts';
import { isSameRelease, type NodeRelease, releaseFromRecord } from '../../metadata/image/node_release.ts';
import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { registrationChange } from './broker_transitions.ts';

/*
 * Keeps the versions and capabilities of all nodes in the metadata. Kafka and older releases drop the tagged field when
 * they handle a registration or write a snapshot. It is brought back in two steps:
 *
 * 1. The active controller learns it from the nodes: brokers repeat it in heartbeats, and controllers register again in
 *    each epoch of the quorum.
 * 2. Other nodes may have loaded such a snapshot: their own from before an upgrade, or that of an earlier leader. A
 *    registration follows in both cases, and with it the active controller writes all releases again.
 *
 * The field belongs to one registration. So it can be missing, but never describes an earlier process.
 */

const MAX_CAPABILITIES = 256;
const MAX_NAME_CHARACTERS = 128;

/** @param node its name in the message: `Broker 3` */
export function checkRelease(
  node: string,
  { version, capabilities, topicDefaults }: NodeRelease,
): Failure | undefined {
  const texts = [...capabilities, ...(topicDefaults ?? []).flatMap(({ name, value }) => [name, value])];
  const fits = (text: string) => text.length <= MAX_NAME_CHARACTERS;
  const count = Math.max(capabilities.length, topicDefaults?.length ?? 0);
  if (count <= MAX_CAPABILITIES && fits(version) && texts.every(fits)) return undefined;
  return new Failure(
    Errors.INVALID_REGISTRATION,
    `${node} reports more than ${MAX_CAPABILITIES} capabilities or defaults for topics, or a version, capability or default of more than ${MAX_NAME_CHARACTERS} characters`,
  );
}

/** The release that a broker's registration or heartbeat shows. All but Kafka and the first release send `knowsTransactions`. */
export function shownRelease(
  { knowsTransactions, release }: { readonly knowsTransactions: boolean; readonly release: NodeRelease },
  broker: Pick<BrokerRegistration, 'features'>,
): NodeRelease | null {
  return releaseFromRecord(release) ?? (knowsTransactions ? null : kafkaRelease(broker));
}

/** The record that adds the release of a heartbeat to a registration without it. */
export function learnRelease(broker: BrokerRegistration, release: NodeRelease | null): MetadataRecord[] {
  if (release === null || isSameRelease(release, broker.release)) return [];
  return [registrationChange(broker, { release })];
}

/**
 * The records that repeat the releases of all other nodes when a node registers again.
 * @param replaced the node's previous registration; a node without one has no old snapshot
 */
export function repeatReleases(
  { brokers, controllers }: ClusterImage,
  replaced: BrokerRegistration | ControllerRegistration | undefined,
): MetadataRecord[] {
  if (replaced === undefined) return [];
  const records: MetadataRecord[] = [];
  for (const broker of brokers.values()) {
    const { release } = broker;
    if (broker !== replaced && release !== null) records.push(registrationChange(broker, { release }));
  }
  for (const controller of controllers.values()) {
    if (controller !== replaced && controller.release !== null) records.push(controllerToRecord(controller));
  }
  return records;
}
