interface LoginCounts {
  successful: number;
  failed: number;
}

/** The connections and bytes of a listener since the node started. */
export class ListenerTraffic {
  readonly listenerName: string;
  accepted = 0;
  /** Accepted connections that have ended. */
  closed = 0;
  /** Connections above a limit. */
  refused = 0;
  /** First logins of connections, with SASL. */
  readonly logins: LoginCounts = { successful: 0, failed: 0 };
  /** Logins of clients that had logged in before on the same connection. */
  readonly renewals: LoginCounts = { successful: 0, failed: 0 };
  /** Connections that were closed because their clients did not log in again in time. */
  expired = 0;
  /** Bytes of answered requests, and of their responses. */
  incomingBytes = 0;
  outgoingBytes = 0;

  constructor(listenerName: string) {
    this.listenerName = listenerName;
  }
}
