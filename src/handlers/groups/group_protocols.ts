import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { Services } from '../broker_services.ts';

/** The features that groups of each protocol need (KIP-848, KIP-932, KIP-1071). */
const FEATURES = {
  consumer: 'group.version',
  share: 'share.version',
  streams: 'streams.version',
} as const;

export type GroupProtocol = keyof typeof FEATURES;

/** @returns the error if the cluster or this broker does not serve groups of the protocol */
export function checkGroupProtocol(
  protocol: GroupProtocol,
  { metadata, settings }: Services<'metadata' | 'settings'>,
): Failure | undefined {
  const feature = FEATURES[protocol];
  if (metadata.image.features.levelOf(feature) === 0) {
    return new Failure(
      Errors.UNSUPPORTED_VERSION,
      `The cluster does not serve ${protocol} groups: its feature ${feature} is at level 0`,
    );
  }
  // As in Kafka, share groups need the feature alone.
  if (protocol === 'share' || settings.groupCoordinatorRebalanceProtocols.includes(protocol))
    return undefined;
  return new Failure(
    Errors.UNSUPPORTED_VERSION,
    `This broker does not serve ${protocol} groups: group.coordinator.rebalance.protocols lacks ${protocol}`,
  );
}
