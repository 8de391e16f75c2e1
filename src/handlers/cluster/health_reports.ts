import type { DescribeClusterResponse } from '../../messages/60_describe_cluster.ts';
import type { MessageInput } from '../../protocol/schema.ts';

/** A report in a message. It carries an age instead of a time, because the clocks of nodes differ. */
type SentReport = DescribeClusterResponse['healthReports'][number];
/** A problem that only the affected node can see, such as a slow disk. */
export type NodeCondition = SentReport['conditions'][number];

interface HealthReport extends Omit<SentReport, 'ageMs'> {
  /** The time at which the node made the report, on this node's monotonic clock. */
  readonly atMs: number;
}

const MAX_CONDITIONS = 32;
const MAX_TEXT_LENGTH = 1_000;
const MAX_AGE_MS = 0x7fff_ffff;

/** The newest report of each node about itself. `monitor/evidence/` exchanges and judges them. */
export class HealthReports {
  /** The reasons of this node's health. The monitor sets this when the node has started. */
  reasons: (() => MessageInput<typeof DescribeClusterResponse>['healthReasons']) | undefined;
  readonly #reports = new Map<number, HealthReport>();
  readonly #isNode: (id: number) => boolean;

  /** @param isNode whether the cluster has this node, which bounds the number of reports */
  constructor(isNode: (id: number) => boolean) {
    this.#isNode = isNode;
  }

  get all(): readonly HealthReport[] {
    return [...this.#reports.values()];
  }

  of(nodeId: number): HealthReport | undefined {
    return this.#reports.get(nodeId);
  }

  /** Keeps the report unless a newer one is known. @param nowMs the time that its age refers to */
  add({ ageMs, conditions, isLeader, nodeId }: SentReport, nowMs: number): void {
    const atMs = nowMs - Math.max(0, ageMs);
    if (!this.#isNode(nodeId) || atMs < (this.of(nodeId)?.atMs ?? -Infinity)) return;
    const worst = [...conditions]
      .sort((left, right) => Number(right.isRed) - Number(left.isRed))
      .slice(0, MAX_CONDITIONS)
      .map(each => ({ ...each, text: each.text.slice(0, MAX_TEXT_LENGTH) }));
    this.#reports.set(nodeId, { nodeId, atMs, isLeader, conditions: worst });
  }

  remove(nodeId: number): void {
    this.#reports.delete(nodeId);
  }

  toSend(nowMs: number): SentReport[] {
    return this.all.map(({ atMs, conditions, isLeader, nodeId }) => ({
      nodeId,
      ageMs: Math.min(MAX_AGE_MS, Math.ceil(nowMs - atMs)),
      isLeader,
      conditions,
    }));
  }
}
