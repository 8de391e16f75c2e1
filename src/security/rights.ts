import { type ErrorCode, Errors } from '../model/error_codes.ts';
import type { Operation, RESOURCE_OPERATIONS, ResourceType } from './operations.ts';

/*
 * The rights that Kafka asks for, as each API's row in its feature declares them. Rights that all requests of an API
 * need on one resource are checked from the table, before the handler runs. Handlers check the others.
 */

/** An operation on a type of resource: `READ Topic`. */
export type Right = {
  [Type in ResourceType]: `${(typeof RESOURCE_OPERATIONS)[Type][number]} ${Type}`;
}[ResourceType];

/** A right that requests need. */
export interface RequiredRight {
  readonly right: Right;
  /**
   * Another right that is enough as well. `WRITE any Topic`: on at least one topic, whichever it is. `DELETE Cluster`:
   * only an ACL for all operations on the cluster gives it.
   */
  readonly or?: Right | 'WRITE any Topic' | 'DELETE Cluster';
  /** The kind of request, or the part of it, that needs the right; without it, all do. */
  readonly for?: string;
  /** Set when a request may name several resources: each is checked by itself, and the others are served. */
  readonly each?: true;
  /**
   * The answer for a client without the right: an error, or a response that leaves the resource out as if it did not
   * exist. By default, it is the error of the resource's type.
   */
  readonly denied?: ErrorCode | 'left out';
}

/** The types of resources in texts. */
export const RESOURCE_NAMES: Readonly<Record<ResourceType, string>> = {
  Topic: 'topic',
  Group: 'group',
  TransactionalId: 'transactional id',
  Cluster: 'cluster',
  DelegationToken: 'delegation token',
  User: 'user',
};

/** The error for a client without a right, by the type of the resource. */
export const DENIED: Readonly<Record<ResourceType, ErrorCode>> = {
  Topic: Errors.TOPIC_AUTHORIZATION_FAILED,
  Group: Errors.GROUP_AUTHORIZATION_FAILED,
  TransactionalId: Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
  Cluster: Errors.CLUSTER_AUTHORIZATION_FAILED,
  DelegationToken: Errors.DELEGATION_TOKEN_AUTHORIZATION_FAILED,
  User: Errors.DELEGATION_TOKEN_AUTHORIZATION_FAILED,
};

/** The answer for a client without the right. */
export function denialOf({ right, denied }: RequiredRight): ErrorCode | 'left out' {
  return denied ?? DENIED[partsOf(right)[1]];
}

const PARTS = new Map<string, readonly [Operation, ResourceType]>();

/** The operation and the type of resource of a right. */
export function partsOf(right: Right | 'DELETE Cluster'): readonly [Operation, ResourceType] {
  let parts = PARTS.get(right);
  if (parts === undefined) {
    parts = right.split(' ') as unknown as readonly [Operation, ResourceType];
    PARTS.set(right, parts);
  }
  return parts;
}
