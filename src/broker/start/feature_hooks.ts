/** The events of a node that a feature can act on. */
export interface FeatureHooks {
  /** Topics were created or deleted, or got more partitions. The replicas of this broker know already. */
  readonly topicsChanged?: () => void;
  readonly topicsDeleted?: (topics: readonly string[]) => void;
  /** @param isByClient false if this node has closed the connection, or has given the client a reason to */
  readonly connectionClosed?: (connectionId: string, isByClient: boolean) => void;
  /** Runs the tasks that depend on the date now, instead of at their next interval. */
  readonly runDatedTasks?: () => Promise<unknown>;
  /** The node shuts down, and its replicas are closed: waiting requests fail, and the feature's connections close. */
  readonly stop?: () => void;
}
