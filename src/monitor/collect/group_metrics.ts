import type { GroupType } from '../../group/group.ts';
import type { GroupCoordinator } from '../../group/group_coordinator.ts';
import type { Clock } from '../../model/ports.ts';
import { gauge, gauges, type MetricFamily, NO_LABELS } from '../metric.ts';
import { recentTimes } from './recent_times.ts';

const PREFIX = 'kafka_server_group_coordinator_metrics';
const STATES: Readonly<Record<GroupType, readonly string[]>> = {
  classic: ['PreparingRebalance', 'CompletingRebalance', 'Stable', 'Dead', 'Empty'],
  consumer: ['Empty', 'Assigning', 'Reconciling', 'Stable', 'Dead'],
  share: ['Empty', 'Stable', 'Dead'],
  streams: ['Empty', 'NotReady', 'Assigning', 'Reconciling', 'Stable', 'Dead'],
};
const TYPES = Object.keys(STATES) as GroupType[];

/** Metrics of the groups that this node coordinates. */
export function* groupMetrics(groups: GroupCoordinator, clock: Clock): Iterable<MetricFamily> {
  yield* countMetrics(groups);
  yield* rebalanceMetrics(groups);
  yield* recentTimes(groups.loadTimes, {
    name: `${PREFIX}_partition_load_time`,
    what: 'time to load a partition of __consumer_offsets',
    nowMs: clock.monotonicMs(),
  });
}

function* countMetrics({ shards }: GroupCoordinator): Iterable<MetricFamily> {
  const counts = new Map<string, number>();
  let offsets = 0;
  const count = (key: string) => counts.set(key, (counts.get(key) ?? 0) + 1);
  for (const shard of shards) {
    offsets += shard.offsetCount;
    for (const { state, type } of shard.groups) {
      count(type);
      count(`${type} ${state}`);
    }
  }
  const of = (key: string) => counts.get(key) ?? 0;
  yield gauges(
    { name: `${PREFIX}_group_count`, help: 'Groups by their type.' },
    TYPES.map(protocol => ({ labels: { protocol }, value: of(protocol) })),
  );
  for (const type of TYPES.filter(each => each !== 'classic')) {
    yield gauges(
      { name: `${PREFIX}_${type}_group_count`, help: `Groups of the type ${type} by their state.` },
      STATES[type].map(state => ({ labels: { state }, value: of(`${type} ${state}`) })),
    );
  }
  const manager = 'kafka_coordinator_group_groupmetadatamanager';
  yield gauge({ name: `${manager}_numgroups`, help: 'Classic groups.' }, of('classic'));
  for (const state of STATES.classic) {
    yield gauge(
      { name: `${manager}_numgroups${state.toLowerCase()}`, help: `Classic groups in the state ${state}.` },
      of(`classic ${state}`),
    );
  }
  yield gauge({ name: `${manager}_numoffsets`, help: 'Committed offsets of all groups.' }, offsets);
}

function* rebalanceMetrics({ statistics }: GroupCoordinator): Iterable<MetricFamily> {
  const { committedOffsets, expiredOffsets, rebalances } = statistics;
  yield total('group_completed_rebalance', 'Completed rebalances of classic groups.', rebalances.classic);
  for (const type of TYPES.filter(each => each !== 'classic')) {
    yield total(`${type}_group_rebalance`, `New epochs of groups of the type ${type}.`, rebalances[type]);
  }
  yield total('offset_commit', 'Committed offsets.', committedOffsets);
  yield total('offset_expiration', 'Offsets that have expired.', expiredOffsets);
}

/** Kafka names these totals `…-count`, which OpenMetrics does not allow for a counter. */
function total(name: string, help: string, value: number): MetricFamily {
  const samples = [{ suffix: '_count', labels: NO_LABELS, value }];
  return { name: `${PREFIX}_${name}`, type: 'summary', help, samples };
}
