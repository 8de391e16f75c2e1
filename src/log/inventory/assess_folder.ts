/* Is the folder under a log's name the one that the inventory lists? `directories/listed_folder.ts` reads the facts, and acts. */
import type { Row } from '../recovery/decision_table.ts';

export interface FolderFacts {
  /** An `outdated` entry is older than the folder. */
  readonly entry: 'current' | 'outdated' | 'other topic';
  /** The topic id in the folder, compared with that of the metadata. */
  readonly topicId: 'same' | 'damaged' | 'other' | 'no folder';
  /**
   * - `listed`: at least one segment is the log's, or none is there.
   * - `copy`: the log as it was before its last records and a compaction, or before it lost its end.
   * - `unknown`: such a copy of this partition or of another.
   * - `foreign`: the segments of another log.
   */
  readonly segments: 'listed' | 'copy' | 'unknown' | 'foreign';
  readonly isOnlyReplica: boolean;
}

/**
 * - `compare`: the entry counts, and each difference from it is damage.
 * - `forget entry`: the folder counts.
 * - `take copy`: the folder counts, and the records that it lacks at its end are lost.
 * - `set aside`: the folder becomes a stray, and the log is missing.
 * - `refuse`: the folder belongs to a deleted topic, and has to go first.
 */
type FolderVerdict = 'compare' | 'forget entry' | 'take copy' | 'set aside' | 'refuse';

const OF_TOPIC = { entry: ['current'], topicId: ['same', 'damaged'] } as const;

export const FOLDER_TABLE: readonly Row<FolderFacts, FolderVerdict>[] = [
  { name: 'the usual start', when: { ...OF_TOPIC, segments: ['listed'] }, verdict: 'compare' },
  { name: 'the folder is gone', when: { entry: ['current'], topicId: ['no folder'] }, verdict: 'compare' },
  {
    name: 'a copy of the folder was put back',
    when: { ...OF_TOPIC, segments: ['copy'] },
    verdict: 'take copy',
  },
  {
    name: 'the only copy, which may be an older folder',
    when: { ...OF_TOPIC, segments: ['unknown'], isOnlyReplica: [true] },
    verdict: 'take copy',
  },
  {
    name: 'a folder that would never match the other replicas if it is the wrong one',
    when: { ...OF_TOPIC, segments: ['unknown'], isOnlyReplica: [false] },
    verdict: 'set aside',
  },
  { name: "another partition's files", when: { ...OF_TOPIC, segments: ['foreign'] }, verdict: 'set aside' },
  { name: "another topic's folder", when: { entry: ['current'], topicId: ['other'] }, verdict: 'set aside' },
  {
    name: 'the folder was copied later than the inventory, or another program has written to it',
    when: { entry: ['outdated'], topicId: ['same'] },
    verdict: 'forget entry',
  },
  {
    name: "only the topic's own folder outdates an entry",
    when: { entry: ['outdated'], topicId: ['damaged', 'other', 'no folder'] },
    verdict: 'impossible',
  },
  {
    name: 'the entry is left from a deleted topic',
    when: { entry: ['other topic'], topicId: ['same', 'no folder'] },
    verdict: 'forget entry',
  },
  {
    name: 'entry and folder are left from a deleted topic',
    when: { entry: ['other topic'], topicId: ['damaged', 'other'] },
    verdict: 'refuse',
  },
];
