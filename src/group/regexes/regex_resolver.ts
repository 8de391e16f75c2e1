import type { CoordinatorRecord } from '../../coordinator/coordinator_shard.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { MAX_SUBSCRIPTION_PATTERNS } from '../../model/limits.ts';
import { Pacer } from '../../model/pacer.ts';
import type { ConsumerGroup } from '../consumer/consumer_group.ts';
import type { MemberFacts } from '../consumer/consumer_member.ts';
import { groupEpochRecord, regexRecord } from '../consumer/consumer_records.ts';
import type { ConsumerClient } from '../group_client.ts';
import { consumerGroup, type GroupContext, type GroupResult, NO_RECORDS } from '../group_context.ts';
import { topicsHash } from '../group_topics.ts';
import { isSameSet } from '../same_set.ts';
import { checkTopicPattern, compileTopicPattern, type TopicPattern } from './topic_pattern.ts';

/** The time between two searches of a group. */
const MIN_INTERVAL_MS = 10_000;
/** The time that other requests have after a few milliseconds of a search. */
const REST_MS = 4;

/** The last search of a group, or the present one. */
interface Search {
  /** Monotonic milliseconds. */
  readonly startedMs: number;
  /** See `GroupContext.topicsLayout`. */
  readonly layout: number;
}

/** A search for the topics of a group's regular expressions. */
interface Progress {
  readonly groupId: string;
  readonly mayDescribe: ConsumerClient['mayDescribe'];
  /** The expressions that are not done. Only the first is compiled, since each may take megabytes. */
  readonly regexes: string[];
  pattern: TopicPattern | undefined;
  readonly found: ReadonlyMap<string, Set<string>>;
  /** The names of all topics. */
  readonly topics: readonly string[];
  /** Topics before it are done for the first expression. */
  next: number;
}

/**
 * Finds the topics to which members of consumer groups subscribe by regular expressions. A search is started by a
 * heartbeat, goes through the topics in short steps, and ends with the records of its results.
 */
export class RegexResolver {
  readonly #context: GroupContext;
  /** Forgotten with the coordinator, so the next one searches again. */
  readonly #searches = new WeakMap<ConsumerGroup, Search>();

  constructor(context: GroupContext) {
    this.#context = context;
  }

  /** Checks a regular expression that a member wants to use. */
  check(group: ConsumerGroup, regex: string): Failure | undefined {
    const present = group.subscribedRegexes;
    if (regex === '' || present.has(regex)) return undefined;
    if (present.size >= MAX_SUBSCRIPTION_PATTERNS) {
      return new Failure(
        Errors.INVALID_REGULAR_EXPRESSION,
        `Members of group ${group.id} subscribe to ${present.size} different regular expressions, and no more are allowed: use one that the group has`,
      );
    }
    return checkTopicPattern(regex);
  }

  /** Called after each heartbeat: searches if the group has a new regular expression, or there may be new topics. */
  heardFrom(group: ConsumerGroup, { regex }: MemberFacts, mayDescribe: ConsumerClient['mayDescribe']): void {
    if (regex === '' || !this.#isDue(group, regex)) return;
    const { timers } = this.#context;
    const key = `regexes ${group.id}`;
    if (timers.isScheduled(key)) return;
    // The member's own records are not applied yet.
    timers.schedule(key, 0, () => this.#start(key, group.id, mayDescribe));
  }

  #isDue(group: ConsumerGroup, regex: string): boolean {
    const search = this.#searches.get(group);
    if (search === undefined) return true;
    const { clock, settings, topicsLayout } = this.#context;
    const sinceMs = clock.monotonicMs() - search.startedMs;
    if (sinceMs < MIN_INTERVAL_MS) return false;
    return (
      !group.regexes.has(regex) ||
      search.layout !== topicsLayout() ||
      sinceMs >= settings().groupConsumerRegexRefreshIntervalMs
    );
  }

  #start(key: string, groupId: string, mayDescribe: ConsumerClient['mayDescribe']): GroupResult {
    const group = consumerGroup(this.#context, groupId);
    if (group === undefined) return NO_RECORDS;
    const { clock, topics, topicsLayout } = this.#context;
    this.#searches.set(group, { startedMs: clock.monotonicMs(), layout: topicsLayout() });
    const regexes = [...group.subscribedRegexes];
    return this.#continue(key, {
      groupId,
      mayDescribe,
      regexes,
      pattern: undefined,
      found: new Map(Array.from(regexes, regex => [regex, new Set()])),
      topics: Array.from(topics().all(), ({ name }) => name),
      next: 0,
    });
  }

  #continue(key: string, progress: Progress): GroupResult {
    const { clock, timers } = this.#context;
    const pacer = new Pacer(clock);
    const { found, groupId, mayDescribe, regexes, topics } = progress;
    while (regexes.length > 0 && topics.length > 0) {
      const regex = regexes[0]!;
      const topic = topics[progress.next++]!;
      progress.pattern ??= this.#compile(groupId, regex);
      if (progress.pattern(topic) && mayDescribe(topic)) found.get(regex)!.add(topic);
      if (progress.next === topics.length) {
        regexes.shift();
        progress.pattern = undefined;
        progress.next = 0;
      }
      if (!pacer.isDue) continue;
      timers.schedule(key, REST_MS, () => this.#continue(key, progress));
      return NO_RECORDS;
    }
    return { records: this.#results(progress), response: undefined };
  }

  #compile(groupId: string, regex: string): TopicPattern {
    const pattern = compileTopicPattern(regex);
    if (!failed(pattern)) return pattern;
    // Another release or Apache Kafka accepted it.
    this.#context.logger.error(pattern.message, { group: groupId });
    return () => false;
  }

  #results({ found, groupId }: Progress): CoordinatorRecord[] {
    const group = consumerGroup(this.#context, groupId);
    if (group === undefined) return [];
    const { clock, logger, topics } = this.#context;
    const regexes = new Map(group.regexes);
    const records: CoordinatorRecord[] = [];
    const present = group.subscribedRegexes;
    let isChanged = false;
    for (const [regex, matching] of found) {
      const known = group.regexes.get(regex);
      const isSame = isSameSet(known?.topics ?? new Set(), matching);
      // Members may have changed their subscriptions during the search.
      if (!present.has(regex) || (known !== undefined && isSame)) continue;
      // Kafka compares the version with its metadata. It searches again if it takes this group over.
      const resolved = { topics: matching, version: 0n, resolvedMs: clock.nowMs() };
      records.push(regexRecord(groupId, regex, resolved));
      regexes.set(regex, resolved);
      isChanged ||= !isSame;
    }
    if (!isChanged) return records;
    const epoch = group.epoch + 1;
    logger.info('Topics of regular expressions have changed', { group: groupId, epoch });
    const subscribed = group.subscribedTopics({}, regexes);
    records.push(groupEpochRecord(groupId, { epoch, topicsHash: topicsHash(subscribed, topics()) }));
    return records;
  }
}
