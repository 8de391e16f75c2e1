import { ALL_ACLS } from '../../client/admin/acls.ts';
import type { MirrorAnswer, MirrorRequest } from '../../messages/mirror/mirror_calls.ts';
import { findIncapableNode } from '../../metadata/capabilities.ts';
import type { Mirror } from '../../metadata/image/mirror_image.ts';
import { type MetadataRecord, metadataRecord } from '../../metadata/metadata_record.ts';
import { whyNoProgress } from '../../metadata/mirror_progress.ts';
import { aclIdPrefix, mirroredTopics, unchangedMirror } from '../../metadata/mirror_rules.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { ReceivedMirrorCall } from '../../peers/calls/mirror_calls.ts';
import type { ControllerContext } from '../controller_context.ts';
import { atomically, type Decision, separately } from '../decision.ts';
import { createAcls } from '../security/acl_changes.ts';
import { changeMirroredTopic } from './mirrored_topics.ts';

/* The controller's part of mirrors. Brokers look at the source, and the controller stores what they have found. */

const MAX_MIRRORS = 100;

export function changeMirror(
  context: ControllerContext,
  call: ReceivedMirrorCall<'toController'>,
): Decision<MirrorAnswer> | Failure {
  const { operation } = call;
  if (operation === 'store') {
    const records = storeMirror(context, call);
    return failed(records) ? records : separately({}, call.isDryRun ? [] : records);
  }
  const { image } = context;
  if (operation === 'remove' && image.configs.mirrors.definitions.get(call.mirror) === undefined)
    return atomically({});
  const mirror = unchangedMirror(image, call);
  if (failed(mirror)) return mirror;
  if (operation === 'remove') {
    return (
      checkNoTopics(context, mirror) ??
      separately({}, [
        ...forgetTopics(context, mirror),
        ...image.configs.mirrors.progress.recordsToRemove(mirror.name),
        ...image.configs.mirrors.definitions.recordsToRemove(mirror.name),
      ])
    );
  }
  if (operation === 'progress') return storeProgress(context, call);
  const records =
    operation === 'acls' ? changeAcls(context, mirror, call) : changeMirroredTopic(context, operation, call);
  return failed(records) ? records : atomically({}, call.isDryRun ? [] : records);
}

function storeProgress({ image }: ControllerContext, call: MirrorRequest): Decision<MirrorAnswer> | Failure {
  const [progress] = call.progress;
  const records = progress?.name === call.mirror && image.configs.mirrors.progress.recordsToStore(progress);
  return records
    ? atomically({}, records)
    : new Failure(Errors.INVALID_REQUEST, 'The call has no progress to store');
}

function storeMirror(context: ControllerContext, call: MirrorRequest): MetadataRecord[] | Failure {
  const { definitions } = context.image.configs.mirrors;
  const mirror = call.definitions[0] as Mirror | undefined;
  if (mirror?.name !== call.mirror)
    return new Failure(Errors.INVALID_REQUEST, 'The call has no mirror to store');
  const records = definitions.recordsToStore(mirror);
  if (records === undefined) {
    return new Failure(
      Errors.POLICY_VIOLATION,
      "The mirror's settings are larger than 380 KB: use an ssl.truststore with only the source's certificate authority",
    );
  }
  const isLarge = definitions.small.recordsToStore(mirror) === undefined;
  const tooOld = isLarge && mirror.state !== 'switched' ? whyNoProgress(context.image) : undefined;
  if (tooOld !== undefined) return new Failure(Errors.UNSUPPORTED_VERSION, tooOld);
  const known = definitions.get(mirror.name);
  // The broker repeats a call whose answer was lost.
  if (known !== undefined && JSON.stringify(definitions.recordsToStore(known)) === JSON.stringify(records))
    return [];
  if (call.revision === 0) return checkNewMirror(context, mirror) ?? records;
  const before = unchangedMirror(context.image, call);
  if (failed(before)) return before;
  if (mirror.state === 'switched') return checkNoTopics(context, mirror) ?? records;
  return before.state === 'switched' ? [...forgetTopics(context, mirror), ...records] : records;
}

function checkNewMirror({ image, voterIds }: ControllerContext, { name }: Mirror): Failure | undefined {
  const { definitions } = image.configs.mirrors;
  if (definitions.get(name) !== undefined)
    return new Failure(Errors.DUPLICATE_RESOURCE, `The mirror "${name}" exists already`);
  if (definitions.size >= MAX_MIRRORS)
    return new Failure(
      Errors.POLICY_VIOLATION,
      `A cluster can have ${MAX_MIRRORS} mirrors: delete one first`,
    );
  const tooOld = findIncapableNode(image.cluster, 'imports', {
    voterIds: voterIds.filter(id => !image.cluster.brokers.has(id)),
  });
  return tooOld === undefined ? undefined : new Failure(Errors.UNSUPPORTED_VERSION, tooOld);
}

/** A topic that was added in the last moment would stay read-only for ever. */
function checkNoTopics({ image }: ControllerContext, { name }: Mirror): Failure | undefined {
  const [topic] = mirroredTopics(image, name);
  return (
    topic &&
    new Failure(
      Errors.INVALID_UPDATE_VERSION,
      `The mirror "${name}" has got the topic ${topic.name} meanwhile: try again`,
    )
  );
}

function forgetTopics({ image }: ControllerContext, mirror: Mirror): MetadataRecord[] {
  const { mirrors } = image.configs;
  return mirrors.topicsOf(mirror.name).flatMap(({ name }) => mirrors.topics.recordsToRemove(name));
}

function changeAcls(
  context: ControllerContext,
  mirror: Mirror,
  { addedAcls, adoptedAcls, removedAcls }: MirrorRequest,
): MetadataRecord[] | Failure {
  const prefix = aclIdPrefix(mirror);
  const creations = addedAcls.map(({ patternType, ...acl }) => ({
    ...acl,
    resourcePatternType: patternType,
  }));
  const { records, response } = createAcls(context, { creations });
  const refused = response.results.find(({ errorCode }) => errorCode !== Errors.NONE);
  if (refused !== undefined)
    return new Failure(Errors.INVALID_REQUEST, `The source's ACLs are not copied. ${refused.errorMessage}`);
  const adopted = new Set(adoptedAcls);
  const removed = new Set([...adopted, ...removedAcls.filter(id => id.startsWith(prefix))]);
  const leaving = (removed.size === 0 ? [] : context.image.acls.matching(ALL_ACLS)).filter(({ id }) =>
    removed.has(id),
  );
  const copies = [
    ...records.flatMap(({ type, value }) => (type === 'AccessControlEntryRecord' ? value : [])),
    ...leaving.filter(({ id }) => adopted.has(id)),
  ];
  return [
    ...leaving.map(({ id }) => metadataRecord('RemoveAccessControlEntryRecord', 0, { id })),
    ...copies.map(acl =>
      metadataRecord('AccessControlEntryRecord', 0, { ...acl, id: prefix + acl.id.slice(prefix.length) }),
    ),
  ];
}
