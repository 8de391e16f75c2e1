import type { AlterConfigsRequest, AlterConfigsResponse } from '../../messages/33_alter_configs.ts';
import type {
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
} from '../../messages/44_incremental_alter_configs.ts';
import { EffectiveSettings } from '../../metadata/effective_settings.ts';
import { ELIGIBLE_LEADER_REPLICAS_FEATURE } from '../../metadata/features.ts';
import { type MetadataRecord, metadataRecord } from '../../metadata/metadata_record.ts';
import { hasCordonedDirectories } from '../../metadata/metadata_version.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { groupBy } from '../../model/group_by.ts';
import { asNodeId } from '../../model/ids.ts';
import { MAX_REQUEST_RESOURCES } from '../../model/limits.ts';
import { topicNameProblem } from '../../model/topic_name.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { checkChanges } from '../../settings/check_changes.ts';
import {
  applyChanges,
  type ConfigChange,
  type ConfigOperation,
  incrementalChanges,
  replacingChanges,
} from '../../settings/config_changes.ts';
import { type ConfigResource, ConfigResourceType, checkResource } from '../../settings/config_resource.ts';
import { IMPORT_STATUS_KEY } from '../../settings/import_status.ts';
import type { Properties } from '../../settings/values.ts';
import type { ControllerContext } from '../controller_context.ts';
import { atomically, type Decision } from '../decision.ts';
import { checkSchemaChange } from '../topics/schema_rules.ts';
import { checkTierChange } from '../topics/tier_rules.ts';
import { minIsrWasSet } from '../topics/topic_defaults.ts';
import { MIN_ISR_CONFIG } from '../topics/topic_policies.ts';
import { TrashChanges } from '../trash/trash_changes.ts';

const CORDONED_CONFIG = 'cordoned.log.dirs';

/** Changes some settings of resources (KIP-339). */
export function incrementalAlterConfigs(
  context: ControllerContext,
  request: IncrementalAlterConfigsRequest,
): Decision<MessageInput<typeof IncrementalAlterConfigsResponse>> {
  return alter(context, request, (resource, current, configs: readonly ConfigOperation[]) =>
    incrementalChanges(resource, configs, current),
  );
}

/** Replaces all settings of resources. */
export function alterConfigs(
  context: ControllerContext,
  request: AlterConfigsRequest,
): Decision<MessageInput<typeof AlterConfigsResponse>> {
  return alter(context, request, (resource, current, configs: readonly ConfigChange[]) =>
    replacingChanges(resource, configs, current),
  );
}

interface AlteredResource<Entry> {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly configs: readonly Entry[];
}

interface AlterRequest<Entry> {
  readonly resources: readonly AlteredResource<Entry>[];
  readonly validateOnly: boolean;
}

const keyOf = ({ resourceType, resourceName }: AlteredResource<unknown>) => `${resourceType}:${resourceName}`;

export const ALTERED_CONFIGS = {
  entriesIn: 'resources',
  resultsIn: 'responses',
  keyOf,
  maxSize: MAX_REQUEST_RESOURCES,
} as const;

type ChangesOf<Entry> = (
  resource: ConfigResource,
  current: Properties,
  configs: readonly Entry[],
) => readonly ConfigChange[] | Failure;

function alter<Entry>(context: ControllerContext, request: AlterRequest<Entry>, changesOf: ChangesOf<Entry>) {
  const records: MetadataRecord[] = [];
  const trash = new TrashChanges(context);
  const responses = Array.from(groupBy(request.resources, keyOf).values(), ([first, ...others]) => {
    const { resourceType, resourceName, configs } = first!;
    const resource = { type: resourceType, name: resourceName };
    const altered =
      others.length > 0
        ? new Failure(
            Errors.INVALID_REQUEST,
            `The resource ${resourceName} is in the request ${others.length + 1} times`,
          )
        : alterOne(context, { resource, trash }, current => changesOf(resource, current, configs));
    const answer = { resourceType, resourceName };
    if (failed(altered)) return { ...answer, errorCode: altered.code, errorMessage: altered.message };
    for (const record of altered) records.push(record);
    return { ...answer, errorCode: Errors.NONE, errorMessage: null };
  });
  return atomically({ throttleTimeMs: 0, responses }, request.validateOnly ? [] : records);
}

function alterOne(
  context: ControllerContext,
  { resource, trash }: { readonly resource: ConfigResource; readonly trash: TrashChanges },
  changesOf: (current: Properties) => readonly ConfigChange[] | Failure,
): MetadataRecord[] | Failure {
  const refused = checkResource(resource) ?? checkExists(context, resource);
  if (refused !== undefined) return refused;
  const current = context.image.configs.of(resource);
  const asked = changesOf(current);
  if (failed(asked)) return asked;
  // AlterConfigs removes all settings that it does not name.
  const changes = asked.filter(({ name, value }) => name !== IMPORT_STATUS_KEY || value !== null);
  const broker = context.node.resolved;
  const { defaultsOfBrokers } = EffectiveSettings.in(context);
  const wrong =
    checkChanges({ resource, changes, current, broker, defaultsOfBrokers }) ??
    checkCluster(context, resource, changes);
  if (wrong !== undefined) return wrong;
  const { type: resourceType, name: resourceName } = resource;
  const records = changes.map(({ name, value }) =>
    metadataRecord('ConfigRecord', 0, { resourceType, resourceName, name, value }),
  );
  records.push(...trash.settingsChanged(resource, changes));
  const isForAll = resourceType === ConfigResourceType.BROKER && resourceName === '';
  const minIsr = changes.find(change => change.name === MIN_ISR_CONFIG);
  if (isForAll && minIsr !== undefined) records.push(...minIsrWasSet(context, minIsr.value));
  // The eligible replicas were chosen with the old min.insync.replicas.
  if (hasElr(context) && minIsr !== undefined) {
    const topicName = resourceType === ConfigResourceType.TOPIC ? resourceName : '';
    records.push(metadataRecord('ClearElrRecord', 0, { topicName }));
  }
  return records;
}

function hasElr({ image }: ControllerContext): boolean {
  return image.features.levelOf(ELIGIBLE_LEADER_REPLICAS_FEATURE) > 0;
}

function checkExists(
  { image, voterIds }: ControllerContext,
  { type, name }: ConfigResource,
): Failure | undefined {
  if (type === ConfigResourceType.TOPIC && image.topics.byName(name) === undefined) {
    const problem = topicNameProblem(name);
    if (problem !== undefined) return new Failure(Errors.INVALID_TOPIC_EXCEPTION, problem);
    return new Failure(Errors.UNKNOWN_TOPIC_OR_PARTITION, `There is no topic ${name}`);
  }
  if (type !== ConfigResourceType.BROKER || name === '') return undefined;
  const id = asNodeId(Number(name));
  if (image.cluster.brokers.has(id) || voterIds.includes(id)) return undefined;
  return new Failure(Errors.BROKER_ID_NOT_REGISTERED, `There is no broker or controller ${name}`);
}

/** Checks changes of settings against the cluster's features and its metadata.version. */
function checkCluster(
  context: ControllerContext,
  { type, name }: ConfigResource,
  changes: readonly ConfigChange[],
): Failure | undefined {
  if (type === ConfigResourceType.TOPIC) {
    const after = applyChanges(context.image.configs.of({ type, name }), changes);
    return checkTierChange(context, name, after) ?? checkSchemaChange(context, name, after);
  }
  if (type !== ConfigResourceType.BROKER) return undefined;
  const refuse = (why: string) => new Failure(Errors.INVALID_CONFIG, why);
  for (const change of changes) {
    if (change.name === MIN_ISR_CONFIG && hasElr(context)) {
      if (name !== '') {
        return refuse(
          `${MIN_ISR_CONFIG} cannot be set for a single broker, because the cluster uses eligible leader replicas: set it for all brokers or for topics`,
        );
      }
      if (change.value === null) {
        return refuse(
          `${MIN_ISR_CONFIG} cannot be removed for all brokers: eligible leader replicas need it`,
        );
      }
    }
    if (change.name === CORDONED_CONFIG && !hasCordonedDirectories(context.metadataVersion)) {
      return refuse(`${CORDONED_CONFIG} needs metadata.version 4.3-IV0`);
    }
  }
  return undefined;
}
