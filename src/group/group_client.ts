export interface GroupClient {
  readonly apiVersion: number;
  readonly clientId: string;
  readonly clientHost: string;
}

export interface ConsumerClient extends GroupClient {
  /** Whether the client may see a topic. */
  readonly mayDescribe: (topic: string) => boolean;
  /** Whether a heartbeat interval below the configured one could harm the client. */
  readonly needsFullInterval?: boolean;
}
