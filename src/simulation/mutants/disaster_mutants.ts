import { PROFILES } from '../run/profiles.ts';
import type { Mutant } from './mutant.ts';

/** Bugs in the disaster recovery after a lost quorum. */
export const DISASTER_MUTANTS: readonly Mutant[] = [
  {
    name: 'recovery-beside-quorum',
    bug: 'a node is recovered while its quorum answers',
    file: 'disaster_recovery/recover_from_disaster.ts',
    find: 'if (running !== undefined) return running;',
    replace: '',
    profile: PROFILES.recovery,
  },
  {
    name: 'recovery-without-journal',
    bug: 'a repeated recovery plans from half-changed files',
    file: 'disaster_recovery/recover_from_disaster.ts',
    find: 'for (const { node } of due) await node.begin(input);',
    replace: '',
    profile: PROFILES.ruins,
  },
  {
    name: 'recovery-keeps-min-isr',
    bug: 'the survivor refuses acks=all',
    file: 'disaster_recovery/plan_topics.ts',
    find: 'this.#lowerMinIsr(topic);',
    replace: '',
    profile: PROFILES.recovery,
  },
  {
    name: 'recovery-leaves-min-isr-low',
    bug: 'min.insync.replicas stays 1 after the machines are back',
    file: 'controller/healing/after_disaster.ts',
    find: 'if (isLowered && hasEnough) {',
    replace: 'if (false) {',
    profile: PROFILES.recovery,
  },
  {
    name: 'recovery-reuses-epochs',
    bug: 'leader epochs continue where the survivor saw them last',
    file: 'disaster_recovery/plan_partition.ts',
    find: 'epochBeyond(lastEpoch)',
    replace: 'lastEpoch',
    profile: PROFILES.ruins,
  },
  {
    name: 'recovery-reuses-producer-ids',
    bug: 'producer ids continue where the survivor saw them last',
    file: 'disaster_recovery/plan_disaster_recovery.ts',
    find: 'producerIdBeyond(highest([image.nextProducerId, ...usedIds]), 0)',
    replace: 'highest([image.nextProducerId, ...usedIds])',
    profile: PROFILES.ruins,
  },
  {
    name: 'recovery-hides-loss',
    bug: 'the report names no partition',
    file: 'disaster_recovery/plan_topics.ts',
    find: 'if (risk !== undefined) this.atRisk',
    replace: 'if (false) this.atRisk',
    profile: PROFILES.ruins,
  },
  {
    name: 'recovery-old-nodes-run-on',
    bug: 'lost nodes that return continue as the old cluster',
    file: 'broker/controllers/cluster_search.ts',
    find: 'superseded(answer, address);',
    replace: '',
    profile: PROFILES.recovery,
  },
  {
    name: 'offsets-on-one-disk',
    bug: '__consumer_offsets keeps min.insync.replicas=1',
    file: 'controller/topics/offsets_min_isr.ts',
    find: 'lasting >= MAX_DEFAULT_REPLICAS &&',
    replace: 'false &&',
    profile: PROFILES.stranded,
  },
];
