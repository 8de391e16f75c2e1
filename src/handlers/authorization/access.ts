import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { Authorizer, Requester } from '../../security/authorizer.ts';
import {
  CLUSTER_NAME,
  type Operation,
  operationBit,
  RESOURCE_OPERATIONS,
  type ResourceType,
} from '../../security/operations.ts';
import { DENIED, partsOf, RESOURCE_NAMES, type RequiredRight, type Right } from '../../security/rights.ts';
import type { RequestContext } from '../request_context.ts';
import { ALL_OPERATIONS } from './authorized_operations.ts';

/** The rights of a request's client. Names of resources are left out for the cluster. */
export interface Access {
  /**
   * Checks a right that the client needs.
   * @returns the error of the resource's type if the client lacks the right. Its text does not name the resource, since
   * the client may have named it by its id
   */
  check(right: Right, name?: string): Failure | undefined;
  /**
   * Whether the client has a right without which nothing is refused: the response leaves out what the client may not
   * see, or another right is enough.
   */
  allows(right: Right | 'DELETE Cluster', name?: string): boolean;
  /** Whether the client has the right on at least one resource, whether or not that exists. */
  allowsAny(right: Right): boolean;
  /** The operations that the client may do on a resource, as the bit field in responses. */
  operationsOn(type: 'Topic' | 'Group', name: string): number;
  /** The operations that the client may do on the cluster; none if it may not describe the cluster. */
  readonly clusterOperations: number;
}

/** Access to everything. */
const FULL_ACCESS: Access = {
  check: () => undefined,
  allows: () => true,
  allowsAny: () => true,
  operationsOn: type => ALL_OPERATIONS[type],
  clusterOperations: ALL_OPERATIONS.Cluster,
};

/** Access that the authorizer decides about. */
class LimitedAccess implements Access {
  readonly #authorizer: Authorizer;
  readonly #requester: Requester;
  /** The last answer of {@link check}: requests name many partitions of a topic one after the other. */
  #last: { readonly right: Right; readonly name: string; readonly failure: Failure | undefined } | undefined;

  constructor(authorizer: Authorizer, requester: Requester) {
    this.#authorizer = authorizer;
    this.#requester = requester;
  }

  check(right: Right, name = CLUSTER_NAME): Failure | undefined {
    if (this.#last?.right === right && this.#last.name === name) return this.#last.failure;
    const [operation, type] = partsOf(right);
    const isAllowed = this.#authorizer.allows(this.#requester, operation, type, name);
    const failure = isAllowed ? undefined : this.#denied(operation, type, name);
    this.#last = { right, name, failure };
    return failure;
  }

  #denied(operation: Operation, type: ResourceType, name: string): Failure {
    const { principal } = this.#requester;
    const { reason } = this.#authorizer.explain(this.#requester, operation, type, name);
    // Clients ask another node then. Nodes have to be super users, and must learn it if they are not.
    if (reason === 'not loaded' && operation !== 'CLUSTER_ACTION') {
      return new Failure(Errors.NOT_CONTROLLER, 'This node has not loaded the ACLs yet: ask another one');
    }
    const which = type === 'Cluster' ? 'the' : 'this';
    return new Failure(
      DENIED[type],
      `${principal} needs the right ${operation} on ${which} ${RESOURCE_NAMES[type]}`,
    );
  }

  allows(right: Right | 'DELETE Cluster', name = CLUSTER_NAME): boolean {
    const [operation, type] = partsOf(right);
    return this.#authorizer.allows({ ...this.#requester, isTentative: true }, operation, type, name);
  }

  allowsAny(right: Right): boolean {
    return this.#authorizer.allowsAny(this.#requester, ...partsOf(right));
  }

  get clusterOperations(): number {
    return this.check('DESCRIBE Cluster') === undefined ? this.operationsOn('Cluster', CLUSTER_NAME) : 0;
  }

  operationsOn(type: ResourceType, name: string): number {
    const requester: Requester = { ...this.#requester, isTentative: true };
    let bits = 0;
    for (const operation of RESOURCE_OPERATIONS[type]) {
      if (this.#authorizer.allows(requester, operation, type, name)) bits |= operationBit(operation);
    }
    return bits;
  }
}

/** Returns what the client may do. Without an authorizer, and for this node itself, that is everything. */
export function accessOf(
  { call, client, handler }: RequestContext,
  { authorizer }: { readonly authorizer: Authorizer },
): Access {
  if (!authorizer.isEnabled || client.isThisNode === true) return FULL_ACCESS;
  const { host, listenerName: listener, principal } = client;
  return new LimitedAccess(authorizer, {
    host,
    listener,
    principal,
    request: call?.name ?? handler.api.name,
  });
}

/** The field of requests that names the resource of a right. */
const NAME_FIELDS: Readonly<Partial<Record<ResourceType, string>>> = {
  Group: 'groupId',
  TransactionalId: 'transactionalId',
};

/** Whether all requests of the API need the right, on one resource. */
export function isForWholeRequests({ each, for: part }: RequiredRight): boolean {
  return each !== true && part === undefined;
}

/**
 * Checks the rights that all requests of the API need.
 * @returns the error for the whole request if the client lacks one of them
 */
export function checkRequest(
  request: object,
  context: RequestContext,
  services: { readonly authorizer: Authorizer },
): Failure | undefined {
  const access = accessOf(context, services);
  if (access === FULL_ACCESS) return undefined;
  for (const required of (context.call ?? context.handler).rights) {
    if (!isForWholeRequests(required)) continue;
    const { right, or } = required;
    const field = NAME_FIELDS[partsOf(right)[1]];
    const name = field === undefined ? undefined : String((request as Record<string, unknown>)[field]);
    if (or !== undefined && access.allows(or as Right, name)) continue;
    const failure = access.check(right, name);
    if (failure !== undefined) return failure;
  }
  return undefined;
}

/**
 * Divides the resources that a request names into those that the client may use and the results for the others.
 * @param refusalOf returns the result for a resource that the client may not use
 */
export function sortOut<Resource, Result>(
  resources: readonly Resource[],
  refusalOf: (resource: Resource) => Result | undefined,
): { readonly allowed: Resource[]; readonly refused: Result[] } {
  const allowed: Resource[] = [];
  const refused: Result[] = [];
  for (const resource of resources) {
    const refusal = refusalOf(resource);
    if (refusal === undefined) allowed.push(resource);
    else refused.push(refusal);
  }
  return { allowed, refused };
}
