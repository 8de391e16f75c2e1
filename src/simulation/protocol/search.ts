/* Visits every state within some bounds, breadth first, and checks the promises of `replica/PROTOCOL.md`. */
import { createHash } from 'node:crypto';
import { controllerSteps } from './controller_steps.ts';
import { type Bounds, firstState, type Replica, type State } from './model.ts';
import { commit, holdsWrites, replicaSteps } from './replica_steps.ts';

const MAX_STATES = 3_000_000;
/** No bounds lead to so many elections, unless they never end. */
const MAX_LEADER_EPOCH = 30;

interface SearchResult {
  readonly states: number;
  /** A broken promise, with the fewest steps that lead to it. */
  readonly violation: string | undefined;
}

interface Visit {
  readonly from: Visit | undefined;
  readonly step: string;
  /** The states that lead here without a further fault. */
  readonly sources: Visit[];
  /** The state as JSON, until its steps are taken. The texts of all states would not fit into the heap. */
  text: string;
}

const keyOf = (text: string): string => createHash('sha256').update(text).digest().toString('latin1', 0, 16);

/** @throws if the bounds allow too many states */
export function search(bounds: Bounds): SearchResult {
  const first = JSON.stringify(firstState(bounds));
  const visits = new Map<string, Visit>([
    [keyOf(first), { from: undefined, step: '', sources: [], text: first }],
  ]);
  const recovering = new Set<Visit>();
  const broken = (promise: string, visit: Visit) => ({
    states: visits.size,
    violation: [`${promise}:`, ...pathTo(visit)].join('\n    '),
  });
  for (const visit of visits.values()) {
    const { text } = visit;
    visit.text = '';
    const state: State = JSON.parse(text);
    if (takesWrites(state, bounds)) recovering.add(visit);
    for (const { costs, name, take } of [...replicaSteps(state, bounds), ...controllerSteps(state, bounds)]) {
      if (costs !== undefined && state.left[costs] === 0) continue;
      const next: State = JSON.parse(text);
      if (costs !== undefined) next.left[costs]--;
      const finding = take(next);
      commit(next, bounds);
      const reached = { from: visit, step: name, sources: [], text: JSON.stringify(next) };
      const promise = typeof finding === 'string' ? finding : brokenPromise(next, bounds);
      if (promise !== undefined) return broken(promise, reached);
      const key = keyOf(reached.text);
      if (!visits.has(key)) visits.set(key, reached);
      if (costs === undefined) visits.get(key)!.sources.push(visit);
    }
    if (visits.size > MAX_STATES)
      throw new Error(`The search has more than ${MAX_STATES} states: lower its bounds`);
  }
  for (const { sources } of recovering) for (const source of sources) recovering.add(source);
  const stuck = [...visits.values()].find(visit => !recovering.has(visit));
  return stuck === undefined
    ? { states: visits.size, violation: undefined }
    : broken('writes never resume', stuck);
}

const pathTo = ({ from, step }: Visit): string[] => (from === undefined ? [] : [...pathTo(from), step]);

function takesWrites({ metadata: { isr, leader }, replicas }: State, { minIsr }: Bounds): boolean {
  const isWell = ({ delayed, isUp, leadership, log }: Replica) =>
    isUp &&
    delayed === null &&
    !(leadership !== null && holdsWrites(leadership)) &&
    log.join() === replicas[leader]!.log.join();
  return leader >= 0 && isr.length >= minIsr && replicas.every(isWell);
}

function brokenPromise(
  { left, metadata, records, replicas }: State,
  { loss, losses = 0 }: Bounds,
): string | undefined {
  if (metadata.leaderEpoch > MAX_LEADER_EPOCH) return 'the elections never end';
  // Only the followers' objections guard against such a loss.
  if (loss === 'unseen') return undefined;
  const acknowledged = records.filter(({ isAcknowledged }) => isAcknowledged);
  for (const { epoch, hasRival, offset } of acknowledged) {
    const has = ({ log }: Replica) => log[offset] === epoch;
    const lacking = [...metadata.isr, ...metadata.elr].map(id => replicas[id]!).filter(each => !has(each));
    // One of the page's limits: after a loss, a comparison prefers the rival unless a high watermark shows the commit.
    const hasRivalWon =
      hasRival === true &&
      left.losses < losses &&
      lacking.every(({ log }) => (log.at(-1) ?? -1) > epoch) &&
      !replicas.some(each => has(each) && each.highWatermark > offset);
    if (replicas.some(has) && lacking.length > 0 && !hasRivalWon)
      return 'a replica may lead without an acknowledged record that another replica has';
    const isReused = acknowledged.some(other => other.offset === offset && other.epoch !== epoch);
    if (isReused && loss === undefined) return 'an offset is acknowledged for two records';
  }
  return undefined;
}
