import { type ErrorCode, Errors } from '../../model/error_codes.ts';

/**
 * Replaces PRODUCER_FENCED for older clients, which know only INVALID_PRODUCER_EPOCH.
 * @param firstVersion the first version whose clients know PRODUCER_FENCED
 */
export function producerError(code: ErrorCode, apiVersion: number, firstVersion: number): ErrorCode {
  return code === Errors.PRODUCER_FENCED && apiVersion < firstVersion ? Errors.INVALID_PRODUCER_EPOCH : code;
}

/** The first version of EndTxn, AddPartitionsToTxn and AddOffsetsToTxn whose clients know PRODUCER_FENCED. */
export const FIRST_VERSION_WITH_FENCED = 2;
