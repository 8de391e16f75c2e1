import type { Mutant } from './mutant.ts';

/** Bugs in what nodes report about their cluster. */
export const HEALTH_MUTANTS: readonly Mutant[] = [
  {
    name: 'dead-broker-unseen',
    bug: 'health counts a fenced broker as alive',
    file: 'monitor/image_state.ts',
    find: 'isFenced: broker.fenced,',
    replace: 'isFenced: false,',
    profile: 'calm',
  },
  {
    name: 'alert-never-fires',
    bug: 'each evaluation starts the duration of an alert again',
    file: 'monitor/alerts/alert_engine.ts',
    find: 'const sinceMs = isNew ? nowMs : before.sinceMs;',
    replace: 'const sinceMs = nowMs;',
    profile: 'calm',
  },
  {
    name: 'alert-never-resolves',
    bug: 'an alert keeps firing after its fault is repaired',
    file: 'monitor/alerts/alert_engine.ts',
    find: 'if (evaluation !== undefined && evaluation.findings === undefined) return;',
    replace: 'if (evaluation !== undefined) return;',
    profile: 'calm',
  },
];
