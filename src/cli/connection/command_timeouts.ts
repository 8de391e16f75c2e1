import type { ClientTimeouts } from '../../client/client_options.ts';

/** The defaults are long enough for the election of a leader, and short enough for a person who waits. */
const REQUEST_TIMEOUT_MS = 10_000;
const CONNECT_TIMEOUT_MS = 5_000;
const API_TIMEOUT_MS = 15_000;

interface CommandTimeouts extends Partial<ClientTimeouts> {
  /** The time within which a bootstrap server has to answer. */
  readonly bootstrapTimeoutMs: number;
}

/** Completes the timeouts that the user has set. No default shortens a wait that the user has asked for. */
export function commandTimeouts(given: Partial<ClientTimeouts>): CommandTimeouts {
  const { apiTimeoutMs, requestTimeoutMs, connectTimeoutMs = CONNECT_TIMEOUT_MS } = given;
  return {
    ...given,
    connectTimeoutMs,
    // Half of the time is left for a retry at another broker.
    requestTimeoutMs: requestTimeoutMs ?? Math.max(REQUEST_TIMEOUT_MS, Math.ceil((apiTimeoutMs ?? 0) / 2)),
    apiTimeoutMs: apiTimeoutMs ?? Math.max(API_TIMEOUT_MS, requestTimeoutMs ?? 0),
    bootstrapTimeoutMs: apiTimeoutMs ?? requestTimeoutMs ?? connectTimeoutMs,
  };
}
