/*
 * Rights and options that several APIs have in common.
 */
import type { RequiredRight } from '../../security/rights.ts';

type Rights = readonly RequiredRight[];

export const ALTER_CLUSTER: Rights = [{ right: 'ALTER Cluster' }];
export const DESCRIBE_CLUSTER: Rights = [{ right: 'DESCRIBE Cluster' }];
export const READ_SHARED: Rights = [{ right: 'READ Group' }, { right: 'READ Topic', each: true }];
/** For requests that only nodes send. */
export const CLUSTER_ACTION: Rights = [{ right: 'CLUSTER_ACTION Cluster' }];
export const READ_GROUP: Rights = [{ right: 'READ Group' }];
/** The error must show neither whether the topic exists nor which id belongs to its name. */
export const DESCRIBE_TOPICS: Rights = [
  { right: 'DESCRIBE Topic', for: 'topics that the request names', each: true },
  { right: 'DESCRIBE Topic', for: 'requests for all topics', each: true, denied: 'left out' },
];
export const CLUSTER_OPERATIONS: RequiredRight = {
  right: 'DESCRIBE Cluster',
  for: 'the operations on the cluster that the client may do',
  denied: 'left out',
};
export const ALTER_CONFIGS: Rights = [
  { right: 'ALTER_CONFIGS Topic', for: 'topics', each: true },
  { right: 'ALTER_CONFIGS Group', for: 'groups', each: true },
  { right: 'ALTER_CONFIGS Cluster', for: 'brokers, loggers and client metrics', each: true },
];

/** The active controller handles the request, and brokers forward it. */
export const FORWARDED = { isForwardable: true } as const;
/** Takes effect as soon as it starts, and responds when the result is committed. */
export const IN_ORDER = { isPipelined: true } as const;
