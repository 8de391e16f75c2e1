import type { Brand } from './brand.ts';

/*
 * Every int64 on the wire or on disk is a bigint in memory, and every smaller integer a number. So no offset, timestamp
 * or producer id is ever rounded.
 */

/** The position of a record in a partition, from 0. Also the exclusive end of a range. */
export type Offset = Brand<bigint, 'Offset'>;
/** Rises with every new leader of a partition, from 0; -1 when unknown. */
export type LeaderEpoch = Brand<number, 'LeaderEpoch'>;
/** `node.id` of a broker or a controller, from 0; -1 when unknown. */
export type NodeId = Brand<number, 'NodeId'>;
/** Rises with every registration of a broker: the metadata offset of its record; -1 when unknown. */
export type BrokerEpoch = Brand<bigint, 'BrokerEpoch'>;
/** The id of an idempotent or transactional producer, from 0; -1 for other producers. */
export type ProducerId = Brand<bigint, 'ProducerId'>;
/** Fences earlier producers with the same producer id, 0 to 32767; -1 for none. */
export type ProducerEpoch = Brand<number, 'ProducerEpoch'>;
/** The index of a partition in its topic, from 0. */
export type PartitionIndex = Brand<number, 'PartitionIndex'>;
/**
 * 16 bytes in base64url without padding (22 characters), as Kafka's tools print the ids of topics and directories.
 */
export type Uuid = Brand<string, 'Uuid'>;

// These are declared as functions, because the bundler then leaves out their calls.

export function asOffset(value: bigint): Offset {
  return value as Offset;
}

export function asLeaderEpoch(value: number): LeaderEpoch {
  return value as LeaderEpoch;
}

export function asNodeId(value: number): NodeId {
  return value as NodeId;
}

export function asBrokerEpoch(value: bigint): BrokerEpoch {
  return value as BrokerEpoch;
}

export function asProducerId(value: bigint): ProducerId {
  return value as ProducerId;
}

export function asProducerEpoch(value: number): ProducerEpoch {
  return value as ProducerEpoch;
}

export function asPartitionIndex(value: number): PartitionIndex {
  return value as PartitionIndex;
}

export function asUuid(value: string): Uuid {
  return value as Uuid;
}

/**
 * The client id with which a node connects to other nodes. Kafka's nodes use their number alone, so the two can be
 * told apart.
 */
export const nodeClientId = (id: number): string => `node-${id}`;

/** The offset `count` records after `base`. */
export const offsetAfter = (base: Offset, count: number | bigint): Offset => (base + BigInt(count)) as Offset;
export const maxOffset = (left: Offset, right: Offset): Offset => (left > right ? left : right);
export const minOffset = (left: Offset, right: Offset): Offset => (left < right ? left : right);

export const UNKNOWN_OFFSET = asOffset(-1n);
export const UNKNOWN_LEADER_EPOCH = asLeaderEpoch(-1);
export const NO_NODE = asNodeId(-1);
export const NO_PRODUCER_ID = asProducerId(-1n);
export const NO_PRODUCER_EPOCH = asProducerEpoch(-1);
