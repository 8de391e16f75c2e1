import type { MirrorRequest } from '../messages/mirror/mirror_calls.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';
import type { MetadataImage } from './image/metadata_image.ts';
import { isSwitched, type Mirror, type MirroredTopic } from './image/mirror_image.ts';
import { whyNoProgress } from './mirror_progress.ts';
import { trashRetentionMs } from './trash_rules.ts';

/* The questions about mirrors that both brokers and the controller ask. */

export function findMirror({ configs }: MetadataImage, name: string): Mirror | Failure {
  return (
    configs.mirrors.definitions.get(name) ??
    new Failure(
      Errors.RESOURCE_NOT_FOUND,
      `There is no mirror "${name}": "odradek mirror status" lists the mirrors`,
    )
  );
}

/** The mirror of a broker's call, unless it has changed since the broker began its work. */
export function unchangedMirror(
  { configs }: MetadataImage,
  call: Pick<MirrorRequest, 'mirror' | 'mirrorId' | 'revision'>,
): Mirror | Failure {
  const mirror = configs.mirrors.definitions.get(call.mirror);
  if (mirror?.id === call.mirrorId && mirror.revision === call.revision) return mirror;
  return new Failure(
    Errors.INVALID_UPDATE_VERSION,
    `The mirror "${call.mirror}" was changed meanwhile: try again`,
  );
}

/** Whether the entry's topic exists and is not switched. */
export function isMirrored({ topics }: MetadataImage, entry: MirroredTopic): boolean {
  return !isSwitched(entry) && topics.byName(entry.name)?.id === entry.topicId;
}

export function mirroredTopics(image: MetadataImage, mirror: string): MirroredTopic[] {
  return image.configs.mirrors.topicsOf(mirror).filter(entry => isMirrored(image, entry));
}

/** The ids of copied ACLs begin with this text, so that a mirror removes only ACLs that it has added. */
export const aclIdPrefix = ({ id }: Mirror): string => id.slice(0, 8);

/** The reason why no stopped partition can be copied again. */
export function whyNoRecopy(image: MetadataImage, settings: BrokerSettings): Failure | undefined {
  const tooOld = whyNoProgress(image);
  if (tooOld !== undefined) return new Failure(Errors.UNSUPPORTED_VERSION, tooOld);
  return trashRetentionMs(image, settings) > 0
    ? undefined
    : new Failure(
        Errors.POLICY_VIOLATION,
        'Cannot copy a partition again while the trash is off: its present copy may have records that the source has lost. Set trash.retention.ms first.',
      );
}
