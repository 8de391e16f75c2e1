import type { Int64 } from './common.ts';

/**
 * The paths that read records. A query is sent by GET, in the parameters of the URL, or by POST, as JSON, because a
 * schema or a long filter does not fit in a URL. The role viewer may send both.
 *
 * - `/api/v1/topics/:name/messages` → {@link Messages}: one limited step of a search. Continue with its `cursor`.
 * - `/api/v1/topics/:name/tail` → server-sent events with the records after its answer, see {@link TailEvent}.
 * - `/api/v1/topics/:name/export?format=jsonl|csv` → a download.
 * - `/api/v1/topics/:name/messages/:partition/:offset` → {@link Message}, with payloads up to 1 MiB. Of the query, only
 *   the formats and schemas count. `…/:offset/key` and `…/:offset/value` download the bytes, whatever their size.
 */
export interface MessageQuery {
  /** Default: all. In a URL, commas separate them. */
  readonly partitions?: readonly number[];
  /**
   * Where to start: `start`, `end`, an offset, `-N` for N records before the end of each partition, or a time (`@` and
   * milliseconds or RFC 3339). Default: `-50`.
   */
  readonly from?: string;
  /** Where to stop, exclusive, in the same format. Default: the end of the log when the search started. */
  readonly until?: string;
  /** Maximum number of records: 1 to 500, default 50; in an export 1 to 1,000,000, default 10,000. */
  readonly limit?: number;
  /** Continues where an earlier answer stopped. `from` is then ignored. */
  readonly cursor?: string;
  /** Only records with exactly this key. Reads only the partition that Kafka's default partitioner chooses for it. */
  readonly key?: string;
  /** The format of `key`; default `text`. */
  readonly keyEncoding?: Encoding;
  /**
   * Part of the text, in upper or lower case, or a regular expression as `/…/`. A record must match all given filters.
   */
  readonly keyFilter?: string;
  readonly valueFilter?: string;
  /** `name`, or `name=part of the value`. */
  readonly headerFilter?: string;
  /** A path in JSON, Avro or Protobuf values, and the value there: `order.id=9007199254740993`, `items.0.sku=A1`. */
  readonly jsonFilter?: string;
  /** `none`: only records with a value. `only`: only tombstones. Default: both. */
  readonly tombstones?: 'none' | 'only';
  /** Default: `auto`. */
  readonly keyForm?: FormChoice;
  readonly valueForm?: FormChoice;
  /** The schema for `avro` and `protobuf`. Only in a POST. Default: that of the Schema Registry. */
  readonly keySchema?: Schema;
  readonly valueSchema?: Schema;
  /** Excludes records of open and aborted transactions. Default: false. */
  readonly isCommittedOnly?: boolean;
  /** Maximum characters of a payload's text: 16 to 65,536, default 4,096. */
  readonly maxChars?: number;
}

export type Encoding = 'text' | 'json' | 'hex' | 'base64';

/**
 * `auto`: decoded with its schema if it was written with one of the Schema Registry (`schema.registry.url`); JSON if the bytes are valid JSON, otherwise text if they are UTF-8, otherwise hex.
 */
export type FormChoice = 'auto' | Encoding | 'avro' | 'protobuf';

export interface Schema {
  /** Avro: a schema in JSON. Protobuf: the content of a .proto file. */
  readonly text: string;
  /** Protobuf: the message type, with its package. Default: the first one in the file. */
  readonly messageType?: string;
  /**
   * The bytes before the payload: `confluent` is the magic byte and schema id of a schema registry, with Protobuf's
   * message indexes.
   */
  readonly framing?: 'none' | 'confluent';
}

/** Bytes as text. */
export interface Payload {
  /** The format of `text`. It differs from the requested one if the bytes do not have that format. */
  readonly form: Exclude<FormChoice, 'auto'>;
  /**
   * At most `maxChars` characters. JSON, Avro and Protobuf are JSON text with all digits; parsing its numbers as
   * doubles would lose some.
   */
  readonly text: string;
  /** Size of the whole payload. */
  readonly sizeBytes: number;
  readonly isCut: boolean;
  /** The id in the Schema Registry of the schema that decoded the payload. */
  readonly schema?: string;
  /** Why the payload does not have the requested format, or its schema cannot be used. */
  readonly problem?: string;
}

export interface Message {
  readonly partition: number;
  readonly offset: Int64;
  readonly timestampMs: number;
  /** Whether the producer or the broker set the time. */
  readonly timestampType: 'create' | 'append';
  readonly leaderEpoch: number;
  /** Null if the record has no key. */
  readonly key: Payload | null;
  /** Null for a tombstone, which makes compaction delete earlier records with the key. */
  readonly value: Payload | null;
  readonly headers: readonly { readonly name: string; readonly value: Payload | null }[];
  /** Size of key, value and headers, uncompressed. */
  readonly sizeBytes: number;
}

export interface Messages {
  /** By time, then partition and offset. */
  readonly messages: readonly Message[];
  readonly scan: Scan;
}

/** The progress of a search. Each request reads for a limited time and number of bytes. */
export interface Scan {
  readonly scannedRecords: number;
  readonly scannedBytes: number;
  /** Offsets that are still to be read, for a progress bar. */
  readonly remainingRecords: Int64;
  /**
   * - `end`: all records were read.
   * - `limit`: enough records were found.
   * - `time`, `bytes`: this step reached its limit. Continue with the cursor.
   * - `failed`: see `problem`.
   */
  readonly stoppedBecause: 'end' | 'limit' | 'time' | 'bytes' | 'failed';
  /** Null if there is nothing left to read. */
  readonly cursor: string | null;
  /** Why some partitions could not be read. */
  readonly problem: string | null;
  /** The range and position of the search in each partition. */
  readonly partitions: readonly {
    readonly partition: number;
    readonly startOffset: Int64;
    readonly endOffset: Int64;
    readonly nextOffset: Int64;
  }[];
}

/** Events of `tail`, with `event:` and JSON in `data:`. A comment is sent every 15 s. */
export type TailEvent =
  | { readonly event: 'messages'; readonly data: readonly Message[] }
  /** Records above the limit per second, counted since the last event. */
  | { readonly event: 'dropped'; readonly data: { readonly records: number } }
  | { readonly event: 'problem'; readonly data: { readonly error: string } };

/** `POST /api/v1/topics/:name/messages/produce` → 201 {@link Produced}. Needs the role operator. */
export interface ProduceRequest {
  /** Default: chosen by the key, or at random without a key. */
  readonly partition?: number;
  /** Default: null, no key. */
  readonly key?: Input | null;
  /** Null for a tombstone. */
  readonly value: Input | null;
  readonly headers?: readonly { readonly name: string; readonly value: Input | null }[];
  /** Default: now. */
  readonly timestampMs?: number;
  /** Number of copies: 1 to 1,000, default 1. */
  readonly count?: number;
  readonly compression?: 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd';
}

export interface Input {
  readonly text: string;
  /** Default: `text`. `json` is validated, and sent as written. */
  readonly encoding?: Encoding | 'avro' | 'protobuf' | 'subject';
  /** For `subject`, whose text is JSON: the subject whose latest schema encodes it, and a message of a Protobuf schema. */
  readonly subject?: string;
  readonly messageType?: string;
  /** The schema for `avro` and `protobuf`, whose text is JSON. */
  readonly schema?: Schema;
}

/**
 * `POST /api/v1/topics/:name/messages/reproduce` → 201 {@link Produced}: copies a record, byte for byte. Needs the role
 * operator.
 */
export interface ReproduceRequest {
  readonly partition: number;
  readonly offset: Int64;
  /** Default: the same topic. */
  readonly toTopic?: string;
  /** Default: chosen by the key. */
  readonly toPartition?: number;
}

export interface Produced {
  readonly topic: string;
  readonly partition: number;
  /** Offset of the first record. */
  readonly offset: Int64;
  readonly count: number;
}
