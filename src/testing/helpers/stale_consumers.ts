/*
 * A consumer that outlives a restore keeps a position in a log that no longer exists. Members of groups lose their
 * sessions, which makes them return to the restored offsets. No request makes other consumers seek, and a member without
 * a committed offset may start at the end, so there is also a warning.
 */
import type { ClientRequest } from '../api.ts';
import { keepLatest } from './keep_latest.ts';

/** The part of a snapshot that tells which members a restore affects. */
export interface ConsumerHistory {
  readonly groups: readonly string[];
  readonly writes: ReadonlyMap<string, number>;
}

export class StaleConsumers {
  readonly #groups = new Map<string, true>();
  /** The number of the last write to each topic. */
  #writes = new Map<string, number>();
  #writeCount = 0;
  /** The client ids of consumers that lost a broker and have not come back yet. */
  readonly #cutOff = new Map<string, true>();
  /** Members whose sessions were ended. A later restore must not bring them back with their old positions. */
  readonly #ended = new Map<string, true>();

  get history(): ConsumerHistory {
    return { groups: [...this.#groups.keys()], writes: new Map(this.#writes) };
  }

  written(topic: string): void {
    keepLatest(this.#writes, topic, this.#writeCount++);
  }

  ended(memberId: string): void {
    keepLatest(this.#ended, memberId, true);
  }

  hasEnded(memberId: string): boolean {
    return this.#ended.has(memberId);
  }

  cutOff(clientIds: readonly string[]): void {
    for (const id of clientIds) keepLatest(this.#cutOff, id, true);
  }

  observe({ api, body, clientId }: ClientRequest): void {
    if (isConsuming(api) || api === 'LeaveGroup') this.#cutOff.delete(clientId);
    if (api === 'JoinGroup' || api === 'ConsumerGroupHeartbeat')
      keepLatest(this.#groups, String(body.groupId), true);
  }

  /**
   * @param connected the client ids of the connected consumers
   * @returns the topics whose records the restore changes
   */
  restored({ writes }: ConsumerHistory, connected: readonly string[]): Set<string> {
    const running = new Set([...connected, ...this.#cutOff.keys()]);
    if (running.size > 0) warn([...running]);
    this.#cutOff.clear();
    const changed = [...this.#writes].filter(([topic, last]) => writes.get(topic) !== last);
    this.#writes = new Map(writes);
    return new Set(changed.map(([topic]) => topic));
  }
}

export const isConsuming = (api: string): boolean =>
  api === 'Fetch' || api === 'JoinGroup' || api.endsWith('Heartbeat');

function warn(clientIds: readonly string[]): void {
  process.emitWarning(
    `A test restored a snapshot while consumers were running: ${clientIds.join(', ')}. They may repeat records, and ` +
      'skip some if they have no group or start at the end of a topic: disconnect them before cluster.restore()',
    { code: 'ODRADEK_CONSUMERS_CONNECTED' },
  );
}
