import type { Capability } from '../model/capability.ts';
import type { Route } from '../peers/calls/call_family.ts';
import type { Api, ListenerKind } from '../protocol/schema.ts';
import type { Versions } from '../protocol/versions.ts';
import type { RequiredRight } from '../security/rights.ts';

/** An API that this node serves. */
export interface ServedApi {
  readonly api: Api;
  /** The versions that this node answers. */
  readonly versions: Versions;
  /**
   * The lowest version in ApiVersions responses. For Produce it is below the lowest version that is answered
   * (KAFKA-18659).
   */
  readonly advertisedLowest: number;
  readonly listeners: readonly ListenerKind[];
  /** The rights that requests need; none for an empty list. */
  readonly rights: readonly RequiredRight[];
  /** Whether brokers forward the request to the active controller, in an envelope (KIP-590). */
  readonly isForwardable: boolean;
  /**
   * Whether a request takes effect as soon as it starts. The connection's next request then need not wait for the
   * response.
   */
  readonly isPipelined: boolean;
  /** The private calls that travel in requests of this API. */
  readonly calls: readonly ServedCall[];
}

/** A private call that this node serves (`peers/calls/`). */
export interface ServedCall {
  readonly name: string;
  readonly operation: string;
  readonly route: Route;
  readonly capability: Capability;
  readonly rights: readonly RequiredRight[];
  /** Undefined if the client chooses it. */
  readonly timeoutMs: number | undefined;
}
