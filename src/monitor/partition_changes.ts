import type { Change, MetadataDelta } from '../metadata/image/metadata_delta.ts';
import { hasOthers, type PartitionRegistration } from '../metadata/image/partition_registration.ts';
import { counted } from '../model/counted.ts';
import { NO_NODE } from '../model/ids.ts';
import { MAX_EVENT_ITEMS } from '../model/limits.ts';
import type { ClusterChange, IsrChange, LeaderMove } from './cluster_change.ts';

/** The most ways that a text names. */
const MOST_WAYS = 6;

/** Leaderships that moved from one broker to another. */
interface Way {
  readonly from: number;
  readonly to: number;
  count: number;
}

/** Sums up how leaders and in-sync replicas changed in one or several updates of the metadata. */
export class PartitionChanges {
  readonly #moves: LeaderMove[] = [];
  readonly #ways = new Map<string, Way>();
  #moved = 0;
  readonly #isrChanges: IsrChange[] = [];
  #shrunk = 0;
  #grown = 0;
  #isrChanged = 0;

  add(delta: MetadataDelta): void {
    for (const { name, partitions } of delta.topics.values()) {
      partitions.forEach(({ after, before }, partition) => {
        if (before === undefined || after === undefined) return;
        if (before.leader !== after.leader) this.#addMove(name, partition, { before, after });
        this.#addIsr(name, partition, { before, after });
      });
    }
  }

  #addMove(topic: string, partition: number, { after, before }: Known): void {
    const { leader: from } = before;
    const { leader: to, leaderEpoch } = after;
    if (this.#moved++ < MAX_EVENT_ITEMS) this.#moves.push({ topic, partition, from, to, leaderEpoch });
    const way = this.#ways.get(`${from} ${to}`);
    if (way === undefined) this.#ways.set(`${from} ${to}`, { from, to, count: 1 });
    else way.count++;
  }

  #addIsr(topic: string, partition: number, { after, before }: Known): void {
    const shrinks = hasOthers(before.isr, after.isr);
    const grows = hasOthers(after.isr, before.isr);
    if (!shrinks && !grows) return;
    if (shrinks) this.#shrunk++;
    if (grows) this.#grown++;
    if (this.#isrChanged++ >= MAX_EVENT_ITEMS) return;
    const left = before.isr.filter(id => !after.isr.includes(id));
    const joined = after.isr.filter(id => !before.isr.includes(id));
    this.#isrChanges.push({ topic, partition, isr: after.isr, left, joined });
  }

  /** At most one change of leaders, and one of in-sync replicas. */
  *summary(atMs: number): Iterable<ClusterChange> {
    const [moves, count] = [this.#moves, this.#moved];
    if (count > 0) {
      const text = count === 1 ? moveText(moves[0]!) : movesText(count, [...this.#ways.values()]);
      yield { kind: 'leaders', atMs, text, moves, count, isCut: count > moves.length };
    }
    if (this.#isrChanged === 0) return;
    const parts = [
      ...(this.#shrunk > 0 ? [`${counted(this.#shrunk, 'partition')} lost in-sync replicas`] : []),
      ...(this.#grown > 0 ? [`${counted(this.#grown, 'partition')} gained in-sync replicas`] : []),
    ];
    const changes = this.#isrChanges;
    const isCut = this.#isrChanged > changes.length;
    yield { kind: 'isr', atMs, text: parts.join(', '), changes, count: this.#isrChanged, isCut };
  }
}

/** A change of a partition that was there before and still is. */
type Known = { readonly [Side in keyof Change<PartitionRegistration>]: PartitionRegistration };

/** `The leader of orders-3 is broker 2 instead of 1` */
function moveText({ topic, partition, from, to }: LeaderMove): string {
  const name = `${topic}-${partition}`;
  if (to === NO_NODE) return `${name} has lost its leader, broker ${from}`;
  return `The leader of ${name} is broker ${to}${from === NO_NODE ? '' : ` instead of ${from}`}`;
}

/** A summary of several moves. */
function movesText(count: number, ways: readonly Way[]): string {
  const node = (id: number) => (id === NO_NODE ? 'none' : String(id));
  const { from } = ways[0]!;
  if (from !== NO_NODE && ways.every(way => way.from === from)) {
    const leaders = ways.map(({ to }) => to).sort((one, other) => one - other);
    return `${count} partitions moved from broker ${from} to other leaders: ${leaders.map(node).join(' and ')}`;
  }
  const shown = ways.slice(0, MOST_WAYS).map(way => `${way.count} from ${node(way.from)} to ${node(way.to)}`);
  return `${count} partitions have new leaders: ${shown.join(', ')}${ways.length > MOST_WAYS ? ', …' : ''}`;
}
