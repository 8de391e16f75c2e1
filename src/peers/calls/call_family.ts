import type { Capability } from '../../model/capability.ts';
import type { Api, Message, MessageInput, MessageOf } from '../../protocol/schema.ts';
import type { RequiredRight } from '../../security/rights.ts';

/*
 * Private calls are operations that only Odradek has. Each travels in a tagged field of a Kafka request without topics,
 * its carrier, which Kafka and older releases answer without doing anything. A family declares the calls of one subject
 * as rows. The senders, the dispatch, the check of permissions, the names in audit log and metrics, and the manual's
 * tables all follow from the rows.
 */

/** A call from a client to a broker. */
interface ClientCallRow {
  /** Rights on the cluster that every such call needs are checked from the row. The handler checks the others. */
  readonly rights: readonly RequiredRight[];
  /** The time for one attempt; by default the client's `request.timeout.ms`. */
  readonly timeoutMs?: number;
  /** The least time for all attempts, if that is more. A client with a longer `default.api.timeout.ms` waits longer. */
  readonly totalMs?: number;
}

/** A call from a broker to another node. It needs `CLUSTER_ACTION` on the cluster. */
interface NodeCallRow {
  readonly timeoutMs: number;
}

/** The request of an API that a call travels in. */
interface Carrier {
  readonly api: Api;
  /** The tagged fields of the call and of its answer. */
  readonly callField: string;
  readonly answerField: string;
  /** The other fields of a request and a response, which name no topic. */
  readonly emptyRequest: object;
  readonly emptyResponse: object;
}

export interface CallFamily {
  /** Begins the names of its calls: `Trash`, for `TrashList`. */
  readonly subject: string;
  /** The capability of the nodes that answer them. */
  readonly capability: Capability;
  readonly carrier: Carrier;
  /** Has the field `operation`, which names a row. */
  readonly request: Message;
  /** Has the fields `errorCode` and `errorMessage`. */
  readonly response: Message;
  /** The rows by operation. Operations travel as text, and must not change. */
  readonly fromClients: Readonly<Record<string, ClientCallRow>>;
  readonly toBrokers: Readonly<Record<string, NodeCallRow>>;
  readonly toController: Readonly<Record<string, NodeCallRow>>;
}

export type Route = 'fromClients' | 'toBrokers' | 'toController';

type Operation<Family extends CallFamily, Way extends Route> = {
  readonly operation: Way extends Route ? keyof Family[Way] & string : never;
};

/** A call as its sender writes it. */
export type Call<Family extends CallFamily, Way extends Route = Route> = MessageInput<Family['request']> &
  Operation<Family, Way>;

/** A call as its handler gets it. */
export type ReceivedCall<Family extends CallFamily, Way extends Route> = MessageOf<Family['request']> &
  Operation<Family, Way>;

/** The name of a call in audit log, metrics and manual: `BackupCutOffsets`. */
export function nameOfCall({ subject }: CallFamily, operation: string): string {
  return subject + operation.replace(/(?:^| )(.)/g, (_, letter: string) => letter.toUpperCase());
}
