import { operationBit, RESOURCE_OPERATIONS, type ResourceType } from '../../security/operations.ts';

/* The operations that a client may do, as a bit field in responses (KIP-430). */

const allOf = (type: ResourceType): number =>
  RESOURCE_OPERATIONS[type].reduce((bits, operation) => bits | operationBit(operation), 0);

export const ALL_OPERATIONS: Readonly<Record<ResourceType, number>> = {
  Topic: allOf('Topic'),
  Group: allOf('Group'),
  Cluster: allOf('Cluster'),
  TransactionalId: allOf('TransactionalId'),
  DelegationToken: allOf('DelegationToken'),
  User: allOf('User'),
};

/** The value in responses to requests that did not ask for operations. */
export const OPERATIONS_NOT_ASKED_FOR = -2147483648;
