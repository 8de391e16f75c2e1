/** The events of a node that a feature can act on. */
export interface FeatureHooks {
  /** Topics were created or deleted, or got more partitions. The replicas of this broker know already. */
  readonly topicsChanged?: () => void;
  readonly topicsDeleted?: (topics: readonly string[]) => void;
  readonly connectionClosed?: (connectionId: string) => void;
  /** Runs the tasks that depend on the date now, instead of at their next interval. */
  readonly runDatedTasks?: () => Promise<unknown>;
  /** The node shuts down, and its replicas are closed: waiting requests fail, and the feature's connections close. */
  readonly stop?: () => void;
}
