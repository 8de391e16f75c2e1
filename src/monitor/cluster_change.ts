interface ChangeFacts {
  readonly atMs: number;
  /** The change in one sentence. */
  readonly text: string;
}

export interface LeaderMove {
  readonly topic: string;
  readonly partition: number;
  /** -1 for none. */
  readonly from: number;
  readonly to: number;
  readonly leaderEpoch: number;
}

export interface IsrChange {
  readonly topic: string;
  readonly partition: number;
  readonly isr: readonly number[];
  readonly left: readonly number[];
  readonly joined: readonly number[];
}

/** Facts about a list that is limited to `MAX_EVENT_ITEMS`; `count` includes the items left out. */
export interface Listed {
  readonly count: number;
  readonly isCut: boolean;
}

export type BrokerEvent = 'registered' | 'fenced' | 'unfenced' | 'shutting down' | 'unregistered';

/** A change in the cluster. */
export type ClusterChange = ChangeFacts &
  (
    | { readonly kind: 'broker'; readonly id: number; readonly what: BrokerEvent }
    | ({ readonly kind: 'leaders'; readonly moves: readonly LeaderMove[] } & Listed)
    | ({ readonly kind: 'isr'; readonly changes: readonly IsrChange[] } & Listed)
    | {
        readonly kind: 'topics';
        readonly created: readonly string[];
        readonly deleted: readonly string[];
        readonly changed: readonly string[];
        readonly isCut: boolean;
      }
    | {
        readonly kind: 'controller';
        readonly controller: { readonly id: number; readonly epoch: number } | null;
      }
  );
