import { PROFILES } from '../run/profiles.ts';
import type { Mutant } from './mutant.ts';

/** Bugs in what nodes report about their cluster. */
export const HEALTH_MUTANTS: readonly Mutant[] = [
  {
    name: 'dead-broker-unseen',
    bug: 'health counts a fenced broker as alive',
    file: 'monitor/image_state.ts',
    find: 'isFenced: broker.fenced,',
    replace: 'isFenced: false,',
    profile: { faults: [{}] },
  },
  {
    name: 'alert-never-fires',
    bug: 'each evaluation starts the duration of an alert again',
    file: 'monitor/alerts/alert_engine.ts',
    find: 'const sinceMs = isNew ? nowMs : before.sinceMs;',
    replace: 'const sinceMs = nowMs;',
    profile: { faults: [{}] },
  },
  {
    name: 'alert-never-resolves',
    bug: 'an alert keeps firing after its fault is repaired',
    file: 'monitor/alerts/alert_engine.ts',
    find: 'if (evaluation !== undefined && evaluation.findings === undefined) return;',
    replace: 'if (evaluation !== undefined) return;',
    profile: { faults: [{}] },
  },
  {
    name: 'dead-leader-believed',
    bug: 'a node takes the last known leader of the quorum for alive',
    file: 'monitor/evidence/cluster_evidence.ts',
    find: 'return (this.metadataAgeMs ?? Infinity) > CONTACT_STALE_MS;',
    replace: 'return false;',
    profile: PROFILES.outages,
  },
  {
    name: 'stalled-writes-unseen',
    bug: 'each probe starts the time of a standstill again',
    file: 'monitor/evidence/path_probe.ts',
    find: 'this.#waiting = waiting;',
    replace: '',
    profile: PROFILES.outages,
  },
  {
    name: 'reports-ignored',
    bug: 'health leaves out what other nodes report about themselves',
    file: 'monitor/evidence/cluster_evidence.ts',
    find: 'conditions: isStale ?',
    replace: 'conditions: isStale || id !== nodeId ?',
    profile: PROFILES.outages,
  },
  {
    name: 'idle-counts-as-stalled',
    bug: 'a partition without new records counts as stalled',
    file: 'monitor/evidence/path_probe.ts',
    find: 'log.highWatermark < log.endOffset',
    replace: 'log.highWatermark <= log.endOffset',
    profile: PROFILES.outages,
  },
  {
    name: 'churn-never-forgotten',
    bug: 'old changes of in-sync replicas raise an alert minutes after the repair',
    file: 'monitor/metadata_watch.ts',
    find: 'options.clock, CHURN_WINDOW_MS',
    replace: 'options.clock, Infinity',
    profile: PROFILES.outages,
  },
];
