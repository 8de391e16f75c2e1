import type { Failure } from '../../model/failure.ts';

/**
 * Counts partitions that a request creates or deletes against its client's quota (KIP-599).
 * @returns THROTTLING_QUOTA_EXCEEDED when the client has to wait. Its change must not be made then.
 */
export type ChargeMutations = (partitions: number) => Failure | undefined;

/** For changes without a client. */
export const FREE_OF_CHARGE: ChargeMutations = () => undefined;
