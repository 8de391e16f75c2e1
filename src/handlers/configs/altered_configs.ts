import type { AlterConfigs } from '../../messages/33_alter_configs.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { checkBrokerChanges } from '../../settings/check_changes.ts';
import { applyChanges, type ConfigChange } from '../../settings/config_changes.ts';
import { type ConfigResource, ConfigResourceType } from '../../settings/config_resource.ts';
import { STORAGE_KEYS } from '../../settings/storage.ts';
import type { Properties } from '../../settings/values.ts';
import { auditChanges } from '../audit_changes.ts';
import { type Access, accessOf, sortOut } from '../authorization/access.ts';
import { checkConfigRight } from '../authorization/config_right.ts';
import type { Services } from '../broker_services.ts';
import type { ControllerNode } from '../controller_channel.ts';
import type { RequestContext } from '../request_context.ts';

type Uses = Services<
  | 'audit'
  | 'authorizer'
  | 'checkListeners'
  | 'controller'
  | 'loggers'
  | 'metadata'
  | 'node'
  | 'nodeId'
  | 'replicas'
>;

interface AlteredResource {
  readonly resourceType: number;
  readonly resourceName: string;
}

interface AlterRequest<Resource> {
  readonly resources: Resource[];
  readonly validateOnly: boolean;
}

/** The types of the resources that nodes check themselves. */
const LOCAL_TYPES: readonly number[] = [ConfigResourceType.BROKER, ConfigResourceType.BROKER_LOGGER];

/** The responses of AlterConfigs and IncrementalAlterConfigs have the same form. */
type AlterResponse = MessageInput<(typeof AlterConfigs)['response']>;
type AlterResult = AlterResponse['responses'][number];

export function alterResult({ resourceType, resourceName }: AlteredResource, failure?: Failure): AlterResult {
  const errorCode = failure?.code ?? Errors.NONE;
  return { resourceType, resourceName, errorCode, errorMessage: failure?.message ?? null };
}

interface ChangedResource extends AlteredResource {
  readonly configs: readonly { readonly name: string }[];
}

interface Decider {
  readonly here: Pick<ControllerNode, 'audit' | 'authorizer'>;
  readonly context: RequestContext;
}

/** Changes the settings that the client may change, and records the changes. */
export async function alterAllowed<Resource extends ChangedResource, Request extends AlterRequest<Resource>>(
  request: Request & AlterRequest<Resource>,
  { here, context }: Decider,
  alter: (request: Request) => Promise<AlterResponse | Failure>,
): Promise<AlterResponse | Failure> {
  const access = accessOf(context, here);
  const { allowed, refused } = sortOut(request.resources, resource => refusalOf(resource, access));
  const response = await alter({ ...request, resources: allowed });
  if (failed(response)) return response;
  if (!request.validateOnly && context.client.isThisNode !== true) {
    const changed = new Set(response.responses.filter(each => each.errorCode === Errors.NONE).map(keyOf));
    const resources = allowed
      .filter(resource => changed.has(keyOf(resource)) && !isKeptByNodes(resource))
      .map(changeText);
    auditChanges(here.audit, { subject: 'settings', operation: 'ALTER', resources, context });
  }
  return { ...response, responses: [...response.responses, ...refused] };
}

/** Whether only what nodes keep there for each other has changed. Otherwise each alert would look like a change by somebody. */
const isKeptByNodes = ({ configs }: ChangedResource) =>
  configs.every(({ name }) => name === STORAGE_KEYS.alertState);

const keyOf = ({ resourceType, resourceName }: AlteredResource) => `${resourceType}:${resourceName}`;

const TYPE_NAMES: ReadonlyMap<number, string> = new Map([
  [ConfigResourceType.TOPIC, 'Topic'],
  [ConfigResourceType.BROKER, 'Broker'],
  [ConfigResourceType.CLIENT_METRICS, 'ClientMetrics'],
  [ConfigResourceType.GROUP, 'Group'],
  [ConfigResourceType.BROKER_LOGGER, 'BrokerLogger'],
]);

/** `Topic:orders (retention.ms)`: without the values, which may be secrets. */
export function changeText({ resourceType, resourceName, configs }: ChangedResource): string {
  const type = TYPE_NAMES.get(resourceType) ?? resourceType;
  return `${type}:${resourceName} (${configs.map(({ name }) => name).join(', ')})`;
}

function refusalOf(resource: AlteredResource, access: Access): AlterResult | undefined {
  const { resourceType: type, resourceName: name } = resource;
  const denied = checkConfigRight('ALTER_CONFIGS', { type, name }, access);
  return denied === undefined ? undefined : alterResult(resource, denied);
}

/** Returns the result for a resource that only this node can check, and undefined if the controller decides. */
type HandleLocally<Resource> = (
  resource: Resource,
  services: Uses,
  context: RequestContext,
) => Promise<AlterResult | undefined>;

/**
 * Handles the resources that only this node can check, and sends the others to the active controller. A forwarded
 * request was checked by the node that forwarded it.
 */
export function handledLocallyFirst<Resource extends AlteredResource, Request extends AlterRequest<Resource>>(
  handleLocally: (request: Request) => HandleLocally<Resource>,
  askController: (request: Request, context: RequestContext, services: Uses) => Promise<AlterResponse>,
) {
  return async (request: Request, context: RequestContext, services: Uses): Promise<AlterResponse> => {
    if (context.forwarded !== undefined) return await askController(request, context, services);
    const names = new Set(
      request.resources.map(({ resourceType, resourceName }) => `${resourceType}:${resourceName}`),
    );
    // The controller refuses requests that name a resource twice.
    if (names.size < request.resources.length) return await askController(request, context, services);
    const access = accessOf(context, services);
    const handle = handleLocally(request);
    const handled: AlterResult[] = [];
    const left: Resource[] = [];
    for (const resource of request.resources) {
      // Before any value is looked up. The controller checks the rights for other resources.
      const denied = LOCAL_TYPES.includes(resource.resourceType) ? refusalOf(resource, access) : undefined;
      const result = denied ?? (await handle(resource, services, context));
      if (result === undefined) left.push(resource);
      else handled.push(result);
    }
    if (handled.length === 0) return await askController(request, context, services);
    if (left.length === 0) return { throttleTimeMs: 0, responses: handled };
    const { throttleTimeMs, responses } = await askController(
      { ...request, resources: left },
      context,
      services,
    );
    return { throttleTimeMs, responses: [...handled, ...responses] };
  };
}

/**
 * Checks changes to this node's settings together with its other settings. Only this node knows those in its
 * server.properties.
 */
export async function checkOwnSettings(
  { type, name }: ConfigResource,
  changesOf: (current: Properties) => readonly ConfigChange[] | Failure,
  { checkListeners, node, nodeId, metadata }: Services<'checkListeners' | 'metadata' | 'node' | 'nodeId'>,
): Promise<Failure | undefined> {
  if (type !== ConfigResourceType.BROKER || (name !== '' && name !== String(nodeId))) return undefined;
  const current = metadata.image.configs.of({ type, name });
  const changes = changesOf(current);
  // The controller reports errors in single changes.
  if (failed(changes) || checkBrokerChanges(name, changes) !== undefined) return undefined;
  const proposed = node.propose(name === '' ? 'cluster' : 'broker', applyChanges(current, changes));
  return failed(proposed) ? proposed : await checkListeners(proposed);
}
