/** Kafka's operations, with the numbers that the protocol has for them (AclOperation). */
export const OPERATIONS = {
  READ: 3,
  WRITE: 4,
  CREATE: 5,
  DELETE: 6,
  ALTER: 7,
  DESCRIBE: 8,
  CLUSTER_ACTION: 9,
  DESCRIBE_CONFIGS: 10,
  ALTER_CONFIGS: 11,
  IDEMPOTENT_WRITE: 12,
  CREATE_TOKENS: 13,
  DESCRIBE_TOKENS: 14,
  TWO_PHASE_COMMIT: 15,
} as const;
export type Operation = keyof typeof OPERATIONS;

/** The bit of an operation among the authorized operations of a response (KIP-430). */
export const operationBit = (operation: Operation): number => 1 << OPERATIONS[operation];

/** Whether the authorized operations of a response lack one. A negative value means that the broker has not told them. */
export const lacksOperation = (operations: number, operation: Operation): boolean =>
  operations >= 0 && (operations & operationBit(operation)) === 0;

/** The operations that exist on each type of resource. */
export const RESOURCE_OPERATIONS = {
  Topic: ['READ', 'WRITE', 'CREATE', 'DELETE', 'ALTER', 'DESCRIBE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS'],
  Group: ['READ', 'DELETE', 'DESCRIBE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS'],
  Cluster: [
    'CREATE',
    'ALTER',
    'DESCRIBE',
    'CLUSTER_ACTION',
    'DESCRIBE_CONFIGS',
    'ALTER_CONFIGS',
    'IDEMPOTENT_WRITE',
  ],
  TransactionalId: ['WRITE', 'DESCRIBE', 'TWO_PHASE_COMMIT'],
  DelegationToken: ['DESCRIBE'],
  User: ['CREATE_TOKENS', 'DESCRIBE_TOKENS'],
} as const satisfies Readonly<Record<string, readonly Operation[]>>;
export type ResourceType = keyof typeof RESOURCE_OPERATIONS;

/** The numbers that the protocol has for types of resources (ResourceType). */
export const RESOURCE_TYPES: Readonly<Record<ResourceType, number>> = {
  Topic: 2,
  Group: 3,
  Cluster: 4,
  TransactionalId: 5,
  DelegationToken: 6,
  User: 7,
};

/** The name of the only resource of the type Cluster. */
export const CLUSTER_NAME = 'kafka-cluster';
