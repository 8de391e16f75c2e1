import type { MetadataRecord } from '../metadata/metadata_record.ts';
import type { Offset } from '../model/ids.ts';

/**
 * The result of deciding a request: records that change the metadata, and the response to send once they are committed.
 */
export interface Decision<Response> {
  readonly response: Response;
  readonly records: readonly MetadataRecord[];
  /**
   * Whether all records go into one batch. If not, each record is a complete change, and they may be split into
   * batches.
   */
  readonly atomic: boolean;
  /**
   * Called after the proposal with the offset of the last record, or with the log's last offset when there are no
   * records.
   */
  readonly proposed?: (lastOffset: Offset) => void;
}

/** A decision whose records are committed together or not at all. */
export function atomically<Response>(
  response: Response,
  records: readonly MetadataRecord[] = [],
): Decision<Response> {
  return { response, records, atomic: true };
}

/** A decision whose records are complete changes by themselves, so there may be more of them than fit into a batch. */
export function separately<Response>(
  response: Response,
  records: readonly MetadataRecord[] = [],
): Decision<Response> {
  return { response, records, atomic: false };
}
