import {
  alterConfigs,
  type ConfigChange,
  type ConfigEntry,
  describeConfigs,
  describeTopics,
} from '../client/admin/configs.ts';
import { listReassignments } from '../client/admin/reassignments.ts';
import type { ClusterClient } from '../client/cluster_client.ts';
import type { PlannedMove } from '../controller/placement/layout.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { splitList } from '../settings/setting.ts';
import { STORAGE_KEYS, StoredSetting } from '../settings/storage.ts';

/*
 * Limits the rate at which moves copy replicas (KIP-73): topics list the replicas that are limited, and the default of
 * all brokers has the rate. A hidden setting keeps the values from before, so that any later command can put them back.
 * The limit is in force as long as that setting exists.
 */

const KEPT = new StoredSetting<Kept>(STORAGE_KEYS.throttlesBefore, {
  encode: JSON.stringify,
  decode: readKept,
});
const RATES = ['leader.replication.throttled.rate', 'follower.replication.throttled.rate'] as const;
const LISTS = ['leader.replication.throttled.replicas', 'follower.replication.throttled.replicas'] as const;
const ALL_BROKERS = { type: 'broker', name: '' } as const;
const ALL_REPLICAS = '*';
/** The longest value of a setting. */
const MAX_VALUE_CHARACTERS = 32_767;
/** Simultaneous requests that change a topic. */
const CHANGED_TOPICS = 50;

/** The values for leaders and for followers; null where nothing is set. */
type Pair = readonly [leader: string | null, follower: string | null];
const NOTHING: Pair = [null, null];

/** The values from before the limit. Topics without a value are left out. */
interface Kept {
  readonly rates: Pair;
  readonly lists: Readonly<Record<string, Pair>>;
}

/**
 * Limits the replicas that these moves copy. Call it before the moves start. Brokers that have a rate of their own keep
 * it.
 * @param rate bytes a second for each broker
 */
export async function limitMoves(
  client: ClusterClient,
  moves: readonly PlannedMove[],
  rate: number,
): Promise<Failure | undefined> {
  const copied = replicasByTopic(moves);
  if (copied.size === 0) return undefined;
  const found = await readRates(client);
  if (failed(found)) return found;
  const lists = await readLists(client);
  if (failed(lists)) return lists;
  const kept = found.kept ?? { rates: found.rates, lists: Object.fromEntries(lists) };
  const text = KEPT.encode(kept);
  if (text === undefined) {
    const why = `the topics have too many values of ${LISTS.join(' and ')} to keep them meanwhile`;
    return new Failure(
      Errors.INVALID_CONFIG,
      `Cannot limit the moves: ${why}. Unset those that nobody needs`,
    );
  }
  const failure = await alterConfigs(client, ALL_BROKERS, [change(KEPT.key, text)]);
  if (failure !== undefined) return failure;
  const wanted = new Map(
    Array.from(copied, ([topic, added]) => {
      const [leaders, followers] = lists.get(topic) ?? NOTHING;
      return [topic, [withReplicas(leaders, added[0]), withReplicas(followers, added[1])]] as const;
    }),
  );
  return (
    (await setLists(client, wanted, lists)) ??
    (await alterConfigs(
      client,
      ALL_BROKERS,
      RATES.map(name => change(name, String(rate))),
    ))
  );
}

/** @returns the bytes a second that moves may copy at each broker; undefined if no limit of {@link limitMoves} is left */
export async function moveLimit(client: ClusterClient): Promise<number | undefined | Failure> {
  const found = await readRates(client);
  if (failed(found)) return found;
  return found.kept === undefined ? undefined : Number(found.rates[1] ?? 0);
}

/** Puts back the values from before the limit. Does nothing if there is no limit. */
export async function liftLimit(client: ClusterClient): Promise<Failure | undefined> {
  const found = await readRates(client);
  if (failed(found)) return found;
  const { kept } = found;
  if (kept === undefined) return undefined;
  const lists = await readLists(client);
  if (failed(lists)) return lists;
  const topics = [...lists.keys(), ...Object.keys(kept.lists)];
  const before = new Map(topics.map(topic => [topic, kept.lists[topic] ?? NOTHING]));
  const failure = await setLists(client, before, lists);
  if (failure !== undefined) return failure;
  const rates = RATES.map((name, side) => change(name, kept.rates[side]!));
  return await alterConfigs(client, ALL_BROKERS, [...rates, change(KEPT.key, null)]);
}

/** Whether replicas with a limit are being moved, by this command or another. */
export async function hasLimitedMoves(client: ClusterClient): Promise<boolean | Failure> {
  const moves = await listReassignments(client);
  if (failed(moves)) return moves;
  if (moves.length === 0) return false;
  const lists = await readLists(client);
  if (failed(lists)) return lists;
  return moves.some(({ adding, partition, topic }) => {
    const limited = splitList(lists.get(topic)?.[1] ?? '');
    return adding.some(id => limited.includes(ALL_REPLICAS) || limited.includes(`${partition}:${id}`));
  });
}

const change = (key: string, value: string | null): ConfigChange => ({
  key,
  value,
  operation: value === null ? 'unset' : 'set',
});

/** The replicas from which others copy, and those that copy, as the settings of topics list them. */
function replicasByTopic(moves: readonly PlannedMove[]): Map<string, readonly [string[], string[]]> {
  const topics = new Map<string, readonly [string[], string[]]>();
  for (const { before, partition, replicas, topic } of moves) {
    const added = replicas.filter(id => !before.includes(id));
    if (added.length === 0) continue;
    const [leaders, followers] = topics.get(topic) ?? [[], []];
    // Any of the old replicas may lead before the move is done.
    leaders.push(...before.map(id => `${partition}:${id}`));
    followers.push(...added.map(id => `${partition}:${id}`));
    topics.set(topic, [leaders, followers]);
  }
  return topics;
}

function withReplicas(list: string | null, added: readonly string[]): string {
  const all = [...new Set([...splitList(list ?? ''), ...added])];
  const text = all.includes(ALL_REPLICAS) ? ALL_REPLICAS : all.join(',');
  // Replicas that are in sync are never limited, so this limits hardly more.
  return text.length > MAX_VALUE_CHARACTERS ? ALL_REPLICAS : text;
}

async function readRates(client: ClusterClient): Promise<{ rates: Pair; kept: Kept | undefined } | Failure> {
  const described = await describeConfigs(client, [ALL_BROKERS], { keys: [KEPT.key, ...RATES] });
  if (failed(described)) return described;
  const entries = described[0]!;
  if (failed(entries)) return entries;
  const kept = entries.find(({ name }) => name === KEPT.key);
  return { rates: pairOf(entries, RATES), kept: kept && KEPT.decode(kept.value) };
}

function pairOf(entries: readonly ConfigEntry[], names: readonly [string, string]): Pair {
  const [leader, follower] = names.map(name => entries.find(entry => entry.name === name)?.value || null);
  return [leader!, follower!];
}

/**
 * An unreadable value counts as "nothing was set", so that the limit can still be lifted. Apache Kafka keeps settings
 * that it does not know, but hides their values.
 */
function readKept(text: string): Kept {
  try {
    const { lists, rates } = JSON.parse(text) as Kept;
    if (isPair(rates) && Object.values(lists).every(isPair)) return { rates, lists };
  } catch {
    // The text is not JSON, or lacks the lists.
  }
  return { rates: NOTHING, lists: {} };
}

const isPair = (value: unknown): boolean =>
  Array.isArray(value) &&
  value.length === 2 &&
  value.every(side => side === null || typeof side === 'string');

/** Reads the lists of all topics that have one. */
async function readLists(client: ClusterClient): Promise<Map<string, Pair> | Failure> {
  const failure = await client.refreshAllTopics();
  if (failure !== undefined) return failure;
  const described = await describeTopics(client, [...client.metadata.topics.keys()], LISTS);
  if (described.failure !== undefined) return described.failure;
  const lists = new Map<string, Pair>();
  for (const [topic, entries] of described.topics) {
    const pair = pairOf(entries, LISTS);
    if (pair.some(value => value !== null)) lists.set(topic, pair);
  }
  return lists;
}

/** Sets the lists of the topics whose lists differ from `current`. */
async function setLists(
  client: ClusterClient,
  wanted: ReadonlyMap<string, Pair>,
  current: ReadonlyMap<string, Pair>,
): Promise<Failure | undefined> {
  const due = [...wanted].flatMap(([name, pair]) => {
    const before = current.get(name) ?? NOTHING;
    const changes = LISTS.flatMap((key, side) =>
      pair[side] === before[side] ? [] : [change(key, pair[side]!)],
    );
    return changes.length === 0 ? [] : [{ name, changes }];
  });
  for (let at = 0; at < due.length; at += CHANGED_TOPICS) {
    const outcomes = await Promise.all(
      due
        .slice(at, at + CHANGED_TOPICS)
        .map(({ changes, name }) => alterConfigs(client, { type: 'topic', name }, changes)),
    );
    const failure = outcomes.find(each => each?.code !== Errors.UNKNOWN_TOPIC_OR_PARTITION && failed(each));
    if (failure !== undefined) return failure;
  }
  return undefined;
}
