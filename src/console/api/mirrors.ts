/** Null while it is unknown, and after a switch. */
interface MirrorLag {
  /** The offsets that the source has and this cluster lacks. */
  readonly lagRecords: number | null;
  /** The time since this cluster last had all that the source had. */
  readonly lagSeconds: number | null;
}

export interface MirrorTopic extends MirrorLag {
  readonly name: string;
  /** `connecting`, `mirroring`, `interrupted`, `stopped`, `paused`, `reversing`, `switching`, `promoted` or `failed-over`. */
  readonly state: string;
  readonly partitionCount: number;
  readonly problem: string | null;
  /** The offsets that the source deleted during the first copy, before they were fetched. */
  readonly skippedCount: number;
  /** Some groups that had not read them. */
  readonly unreadBy: readonly string[];
}

export interface Mirror extends MirrorLag {
  readonly name: string;
  /** `running`, `interrupted`, `paused` or `switched`. */
  readonly state: string;
  readonly source: string;
  readonly sourceClusterId: string;
  readonly topicPattern: string;
  readonly excludePattern: string | null;
  readonly groupPattern: string;
  readonly copiesAcls: boolean;
  /** For each broker; null without a throttle. */
  readonly throttleBytesPerSecond: number | null;
  /** Whether the source's quota has delayed a fetch in the last seconds. */
  readonly isAtQuota: boolean;
  /** The age of the oldest copied offset of a group. */
  readonly offsetsAgeSeconds: number | null;
  readonly problems: readonly string[];
  readonly topics: readonly MirrorTopic[];
}

/** `GET /api/v1/mirrors`. `POST /api/v1/mirrors/:name/pause` and `…/resume` answer with 204. */
export interface Mirrors {
  readonly items: readonly Mirror[];
}
